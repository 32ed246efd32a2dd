import { bootstrapMembership, memoryStateDisk } from '@coracle/raft-core'
import { memoryDisk } from '@coracle/storage-memory'
import { until, virtualWorld } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import {
  durableKvStateMachine,
  encodeCommand,
  kvStateMachine,
  type KvStoreOptions,
  startKvStore,
} from '../src/index.ts'

/** Starts a single member on `disk`. `stop` closes the store and its storage. */
async function start(disk = memoryDisk(), options: Partial<KvStoreOptions> = {}) {
  const { environment } = virtualWorld()
  const storage = disk.open()
  const kv = await startKvStore({
    id: 'a',
    membership: bootstrapMembership([{ id: 'a', address: '' }]),
    storage,
    transport: memoryNetwork({ environment }).transport('a'),
    stateMachine: kvStateMachine(),
    environment,
    handOver: true,
    ...options,
  }).catch(async (error: unknown) => {
    await storage.close()
    throw error
  })
  const stop = () => kv.close().then(() => storage.close())
  onTestFinished(stop)
  return { kv, disk, stop }
}

test('a watch that is opened directly after a restart delivers only new changes', async () => {
  const first = await start()
  for (const value of ['1', '2', '3']) await first.kv.put('key', value)
  await first.stop()
  const { kv } = await start(first.disk, { maxApplyBytes: 1 })
  const event = kv.watch('key').next()
  await kv.put('key', 'new')
  expect((await event).value.pair.text).toBe('new')
})

describe('a state machine that another node has used', () => {
  test.each([
    ['in memory', () => kvStateMachine()],
    ['on disk', () => durableKvStateMachine(memoryStateDisk().open())],
  ])('is rejected (%s)', async (_, create) => {
    const stateMachine = create()
    const { kv, disk, stop } = await start(memoryDisk(), { stateMachine })
    await kv.put('key', 'value')
    await expect(start(memoryDisk(), { stateMachine })).rejects.toThrow('already passed to a node')
    await stop()
    await expect(start(disk, { stateMachine })).rejects.toThrow('already passed to a node')
    expect(await (await start(disk)).kv.get('key')).toMatchObject({ version: 1 })
  })

  test('is accepted if that node failed to start', async () => {
    const stateMachine = kvStateMachine()
    const signal = AbortSignal.abort(new Error('cancelled'))
    await expect(start(memoryDisk(), { stateMachine, signal })).rejects.toThrow('cancelled')
    const { kv } = await start(memoryDisk(), { stateMachine })
    expect(await kv.put('key', 'value')).toEqual({ revision: 2 })
  })
})

test("another cluster's checkpoint is rejected, and the node's own still opens", async () => {
  const run = async (name: string) => {
    const state = memoryStateDisk()
    const stateMachine = durableKvStateMachine(state.open())
    const { kv, disk, stop } = await start(memoryDisk(), { stateMachine })
    await kv.put('name', name)
    await kv.node.snapshot()
    await stop()
    await stateMachine.close()
    return { disk, open: () => ({ stateMachine: durableKvStateMachine(state.open()) }) }
  }
  const [production, staging] = [await run('production'), await run('staging')]
  await expect(start(production.disk, staging.open())).rejects.toMatchObject({
    code: 'WRONG_STORAGE',
  })
  const { kv } = await start(production.disk, production.open())
  expect(await kv.get('name')).toMatchObject({ text: 'production' })
})

describe('a command of a later release', () => {
  const key = Uint8Array.of(97)
  const later = encodeCommand({ type: 'put', request: { key, value: key } }).with(1, 200)

  test('stops the store, also after a restart', async () => {
    const { kv, disk, stop } = await start()
    await expect(kv.node.propose(later)).rejects.toMatchObject({ code: 'STOPPED' })
    await stop()
    const cause = await start(disk).then(
      (restarted) => restarted.kv.node.stopped,
      (error: unknown) => error,
    )
    expect(cause).toMatchObject({ message: expect.stringContaining('upgrade this member') })
  })

  test('is skipped if stopAtUnknownCommand is false', async () => {
    const stateMachine = kvStateMachine({ stopAtUnknownCommand: false })
    const { kv } = await start(memoryDisk(), { stateMachine })
    expect((await kv.node.propose(later)).result).toMatchObject({ code: 'UNKNOWN_COMMAND' })
  })
})

test('a misspelled option causes one warning with a suggestion', async () => {
  const onWarning = vi.fn<(message: string) => void>()
  const options = { onWarning, autocompaction: false }
  await start(memoryDisk(), options)
  expect(onWarning.mock.calls).toEqual([[expect.stringContaining('did you mean autoCompaction?')]])
})

test('a lost log is detected before the first regular checkpoint', async () => {
  const state = memoryStateDisk()
  const stateMachine = durableKvStateMachine(state.open())
  const { kv, stop } = await start(memoryDisk(), { stateMachine })
  await kv.put('key', 'value')
  await until(() => kv.node.status().snapshotIndex > 0)
  await stop()
  await stateMachine.close()
  const restarted = start(memoryDisk(), { stateMachine: durableKvStateMachine(state.open()) })
  await expect(restarted).rejects.toMatchObject({ code: 'WRONG_STORAGE' })
})
