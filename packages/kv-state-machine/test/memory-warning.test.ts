import { memoryStateFiles } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { virtualWorld } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import {
  durableKvStateMachine,
  type KvStateMachine,
  kvStateMachine,
  startKvStore,
} from '../src/index.ts'

const MIB = 2 ** 20
const onWarning = vi.fn()

beforeEach(() => {
  onWarning.mockClear()
  const limit = vi.spyOn(process, 'constrainedMemory').mockReturnValue(1_024 * MIB)
  return () => limit.mockRestore()
})

/** Starts a store, and returns a function that makes it grow or shrink to a size. */
async function start(stateMachine: KvStateMachine = kvStateMachine()) {
  const { environment } = virtualWorld()
  const transport = memoryNetwork({ environment }).transport('a')
  const parts = { storage: memoryStorage(), transport, stateMachine, environment, onWarning }
  const kv = await startKvStore({ id: 'a', membership: [{ id: 'a', address: '' }], ...parts })
  onTestFinished(() => kv.close())
  return async (mebibytes: number) => {
    Object.defineProperty(stateMachine, 'sizeInUse', { value: mebibytes * MIB, configurable: true })
    await kv.put('key', '')
    return onWarning.mock.calls.length
  }
}

test('a store warns once before the memory limit, and again after it has recovered', async () => {
  const resize = await start()
  const warnings: number[] = []
  for (const size of [200, 300, 250, 400, 100, 300]) warnings.push(await resize(size))
  expect(warnings).toEqual([0, 1, 1, 1, 1, 2])
  expect(onWarning.mock.lastCall?.[0]).toMatch(
    /1024 MiB.*autoCompaction.*quotaBackendBytes.*durableKvStateMachine/,
  )
})

test('the stores of a process count together, and warn once', async () => {
  const warnings: number[] = []
  for (const resize of [await start(), await start(), await start()])
    warnings.push(await resize(150))
  expect(warnings).toEqual([0, 1, 1])
})

test('a store on disk does not warn', async () => {
  const resize = await start(durableKvStateMachine(memoryStateFiles()))
  expect(await resize(2_000)).toBe(0)
})
