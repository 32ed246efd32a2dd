import { memoryStateDisk } from '@coracle/raft-core'
import { expect, onTestFinished, test, vi } from 'vitest'
import { durableKvStateMachine, encodeCommand, kvStateMachine } from '../src/index.ts'
import { applyPut } from './requests.ts'

const BUG = new Error('bug')
const rejects = (): unknown => Promise.reject(BUG)
const throws = (): never => {
  throw BUG
}
const key = new TextEncoder().encode('key')

/** Returns a function that waits for the warnings about the named callbacks. */
function captureWarnings(): (...names: readonly string[]) => Promise<void> {
  const spy = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => spy.mockRestore())
  return (...names) =>
    expect
      .poll(() => spy.mock.calls.map(([message]) => message))
      .toEqual(names.map((name) => `the ${name} callback failed: Error: bug`))
}

test.each([throws, rejects])('a failing sink cancels its watcher: %o', async (events) => {
  const expectWarnings = captureWarnings()
  const machine = kvStateMachine()
  using stream = machine.watchStream({ schedule: queueMicrotask })
  const failed = vi.fn<(error: unknown) => void>()
  stream.watch({ key }, { events, compacted() {}, failed })
  stream.watch({ key }, { events, compacted() {} })
  applyPut(machine, 'key')
  await expectWarnings('events')
  expect([failed.mock.calls, machine.watchCounts().watchers]).toEqual([[[BUG]], 0])
})

test.each([throws, rejects])('a failing onFault causes a warning: %o', async (onFault) => {
  const expectWarnings = captureWarnings()
  await using machine = durableKvStateMachine(memoryStateDisk().open(), { onFault })
  machine.disk?.report({ kind: 'read', file: null, error: new Error('EIO'), isFatal: false })
  await expectWarnings('onFault')
})

test('the rejections of async observers cause warnings', async () => {
  const expectWarnings = captureWarnings()
  const machine = kvStateMachine()
  machine.followLeases({ renewed: rejects, checkpointed() {}, ended() {}, restored() {} })
  machine.followWork(() => rejects)
  const data = encodeCommand({ type: 'lease-grant', request: { id: 1n, ttl: 10 } })
  machine.apply([{ index: 1, term: 1, data }])
  await expectWarnings('followLeases', 'followWork')
})
