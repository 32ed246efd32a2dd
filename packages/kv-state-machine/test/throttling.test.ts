/** Tests throttling of background work under client load. */
import { memoryStateFiles, type StateFiles } from '@coracle/raft-core'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { describe, expect, test, vi } from 'vitest'
import type { DurableKvStateMachine } from '../src/index.ts'
import { metaAt, open, rounds, signal, until } from './on-disk.ts'
import { applyCompact, applyPut, read } from './requests.ts'

function fill(machine: DurableKvStateMachine, step = 1): void {
  for (let i = 0; i < 100; i += step) applyPut(machine, `key/${i}`, 'v'.repeat(100))
}

async function filled(files: StateFiles = memoryStateFiles()) {
  const throttle = vi.fn<() => Promise<void> | undefined>()
  const machine = await open(files, { throttle })
  fill(machine)
  const cost = await machine.persist(metaAt(1), { signal })
  return { machine, throttle, cost }
}

async function send(machine: DurableKvStateMachine, client: () => unknown): Promise<void> {
  const snapshot = await machine.readSnapshot(machine.snapshotBase().fill(0, 1))
  for await (const _ of snapshot!.chunks) client()
}

describe('snapshot transfer', () => {
  test('a snapshot transfer is throttled while clients are active', async () => {
    const { machine, throttle } = await filled()
    let resume = (): void => {}
    throttle.mockReturnValueOnce(new Promise((resolve) => (resume = resolve)))
    const client = vi.fn<() => unknown>(() => read(machine, 'key/1'))
    const sent = send(machine, client)
    await rounds(1_000)
    expect(client).toHaveBeenCalledOnce()
    resume()
    await sent
    expect(throttle).toHaveBeenCalledTimes(client.mock.calls.length)
  })

  test('closing a snapshot transfer waits for its pending disk read', async () => {
    const files = memoryStateFiles()
    await (await filled(files)).machine[Symbol.asyncDispose]()
    const machine = await open(files)
    const snapshot = await machine.readSnapshot(machine.snapshotBase().fill(0, 1))
    const chunks = snapshot!.chunks[Symbol.asyncIterator]()
    let fail = (): void => {}
    const reads = vi
      .spyOn(files, 'read')
      .mockImplementationOnce((name, offset, length) => files.readNow(name, offset, length))
      .mockReturnValueOnce(new Promise((_, reject) => (fail = () => reject(new Error('EIO')))))
    // Consume the header, the state frame and the first segment's frame header.
    for (let count = 0; count < 3; count++) await chunks.next()
    expect(reads).toHaveBeenCalledTimes(2)
    const ended = vi.fn<() => void>()
    const ending = chunks.return!().then(ended)
    await rounds(100)
    expect(ended).not.toHaveBeenCalled()
    using warnings = captureWarnings(/disk fault/)
    fail()
    await ending
    expect(warnings.messages).toEqual([expect.stringContaining('EIO')])
  })

  test('a snapshot transfer is not throttled when clients are idle', async () => {
    const { machine, throttle } = await filled()
    await send(machine, () => {})
    expect(throttle).not.toHaveBeenCalled()
  })

  test('a snapshot transfer is throttled only if it is much faster than client writes', async () => {
    const { machine, throttle } = await filled()
    await send(machine, () => applyPut(machine, 'more', 'v'.repeat(20)))
    expect(throttle).not.toHaveBeenCalled()
  })
})

test('garbage collection is throttled while clients are active', async () => {
  const { machine, throttle } = await filled()
  fill(machine, 4)
  applyCompact(machine, machine.revision)
  const cleaned = machine.defragment()
  for (let round = 0; round < 1_000; round++) await Promise.resolve(read(machine, 'key/1'))
  await cleaned
  expect(throttle).toHaveBeenCalled()
})

test('persist() reports a larger checkpoint size as the history grows', async () => {
  const { machine, cost } = await filled()
  for (let round = 0; round < 9; round++) fill(machine)
  expect((await machine.persist(metaAt(2), { signal })) / cost).toBeGreaterThan(9)
})

test('deleting old files does not block flushes', async () => {
  const files = memoryStateFiles()
  const { machine } = await filled(files)
  const remove = vi.spyOn(files, 'remove').mockReturnValue(new Promise(() => {}))
  machine.persist(metaAt(2), { signal }).catch(() => {})
  await until(() => remove.mock.calls.length > 0)
  const before = await files.names()
  fill(machine)
  await rounds(1_000)
  expect((await files.names()).length).toBeGreaterThan(before.length)
})
