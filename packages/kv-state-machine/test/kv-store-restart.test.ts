import { bootstrapMembership, memoryStateDisk } from '@coracle/raft-core'
import { memoryDisk } from '@coracle/storage-memory'
import { until, virtualWorld } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { describe, expect, onTestFinished, test } from 'vitest'
import {
  durableKvStateMachine,
  encodeCommand,
  kvStateMachine,
  type StartKvStoreOptions,
  startKvStore,
} from '../src/index.ts'

/** Starts a single member on `disk`. `stop` closes the store and its storage. */
async function start(disk = memoryDisk(), options: Partial<StartKvStoreOptions> = {}) {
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

test('a member that replays its own removal starts, and reports the removal', async () => {
  const network = memoryNetwork({ environment: virtualWorld().environment })
  const membership = bootstrapMembership(['a', 'b'].map((id) => ({ id, address: '' })))
  const optionsOf = (id: string) => ({ id, membership, transport: network.transport(id) })
  const a = await start(memoryDisk(), optionsOf('a'))
  const b = await start(memoryDisk(), optionsOf('b'))
  await a.kv.node.read()
  if (a.kv.node.status().role === 'leader') await a.kv.node.transferLeadership('b')
  for (let count = 0; count < 10; count++) await a.kv.put('key', '')
  await b.kv.node.changeMembership([{ type: 'remove', id: 'a' }])
  await a.kv.node.stopped
  await a.stop()
  // Commit an entry after the removal, so that the node stops before the replay completes.
  const storage = a.disk.open()
  const { hardState, lastIndex } = await storage.load()
  const commitIndex = lastIndex + 1
  const data = encodeCommand({ type: 'compact', request: { revision: 2 } })
  const entries = [{ index: commitIndex, term: hardState.term, type: 'command', data } as const]
  await storage.append({ reset: null, entries, hardState: { ...hardState, commitIndex } })
  await storage.close()
  const { kv } = await start(a.disk, { membership, maxApplyBytes: 1 })
  expect(await kv.node.stopped).toMatchObject({ code: 'REMOVED' })
})

test('a start that is aborted during the replay stops the node', async () => {
  const { kv, disk, stop } = await start()
  for (let count = 0; count < 10; count++) await kv.put('key', '')
  await stop()
  const { environment } = virtualWorld()
  const abort = new AbortController()
  const stateMachine = kvStateMachine()
  const events = () => abort.abort(new Error('cancelled'))
  stateMachine
    .watchStream(environment)
    .watch({ key: new TextEncoder().encode('key') }, { events, compacted() {} })
  const timers = new Set<unknown>()
  const every: typeof environment.every = (intervalMs, beat) => {
    const cancel = environment.every(intervalMs, beat)
    timers.add(cancel)
    return () => (timers.delete(cancel), cancel())
  }
  const options = { stateMachine, signal: abort.signal, environment: { ...environment, every } }
  await expect(start(disk, { ...options, maxApplyBytes: 1 })).rejects.toThrow('cancelled')
  expect(timers.size).toBe(0)
})

test.each([
  ['keeps recent history', 119_000, -1],
  ['compacts old history', 120_000, 3],
])('a store that restarts within each retention period %s', async (_, elapsedMs, compacted) => {
  const disk = memoryDisk()
  const runAt = async (timeMs: number): Promise<number> => {
    const stateMachine = kvStateMachine()
    const { kv, stop } = await start(disk, {
      stateMachine,
      environment: { ...virtualWorld().environment, timeOfDay: () => 1_000_000 + timeMs },
      autoCompaction: { mode: 'periodic', retentionMs: 60_000 },
    })
    await virtualWorld().clock.sleep(3_000)
    for (const value of ['1', '2']) await kv.put('key', value)
    await stop()
    return stateMachine.compactRevision
  }
  // The second run records the time of revision 3.
  for (let runs = 0; runs < 2; runs++) await runAt(0)
  expect(await runAt(elapsedMs)).toBe(compacted)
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
    using warnings = captureWarnings(/node a has stopped/)
    const { kv, disk, stop } = await start()
    await expect(kv.node.propose(later)).rejects.toMatchObject({ code: 'STOPPED' })
    await stop()
    const cause = await start(disk).then(
      (restarted) => restarted.kv.node.stopped,
      (error: unknown) => error,
    )
    expect(cause).toMatchObject({ message: expect.stringContaining('upgrade this member') })
    expect(warnings.messages).toEqual(Array(2).fill(expect.stringContaining('unknown kind 200')))
  })

  test('fails the start if it is replayed', async () => {
    using warnings = captureWarnings(/node a has stopped/)
    const stateMachine = kvStateMachine({ stopAtUnknownCommand: false })
    const { kv, disk, stop } = await start(memoryDisk(), { stateMachine })
    await kv.node.propose(later)
    await kv.put('key', 'value')
    await stop()
    await expect(start(disk, { maxApplyBytes: 1 })).rejects.toThrow('upgrade this member')
    expect(warnings.messages).toEqual([expect.stringContaining('unknown kind 200')])
  })

  test('is skipped if stopAtUnknownCommand is false', async () => {
    const stateMachine = kvStateMachine({ stopAtUnknownCommand: false })
    const { kv } = await start(memoryDisk(), { stateMachine })
    expect((await kv.node.propose(later)).result).toMatchObject({ code: 'UNKNOWN_COMMAND' })
  })
})

test('a misspelled option is rejected with a suggestion', async () => {
  await expect(start(memoryDisk(), { autocompaction: false } as object)).rejects.toThrow(
    new TypeError('startKvStore: unknown option autocompaction: did you mean autoCompaction?'),
  )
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
