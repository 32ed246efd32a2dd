/** Stores of several members whose first leader raises the revision after a restore or recovery. */
import { recoverCluster, restoreNode, startNode } from '@coracle/raft-core'
import { memoryDisk } from '@coracle/storage-memory'
import { virtualWorld } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, onTestFinished, test } from 'vitest'
import {
  bumpRevision,
  encodeCommand,
  kvStateMachine,
  restoreKvStore,
  startKvStore,
} from '../src/index.ts'
import { startCluster } from './kv-cluster.ts'

const membership = ['d', 'e', 'f'].map((id) => ({ id, address: id }))
const restoredAt = new Date('2026-01-01')
/** The revision that the clock gives at `restoredAt`. */
const NEW_YEAR = 31_536_000_000_000

function createMachines(delayMs = 0) {
  const timeOfDay = () => restoredAt.getTime() + delayMs
  const environment = { ...virtualWorld().environment, timeOfDay }
  const network = memoryNetwork({ environment })
  const disks = new Map(membership.map(({ id }) => [id, memoryDisk()]))
  const open = (id: string) => disks.get(id)!.open()
  function layers(id: string) {
    const [storage, transport] = [open(id), network.transport(id)]
    const close = () => transport.close().then(() => storage.close())
    return { options: { id, storage, transport, environment, onWarning() {} }, close }
  }
  async function start(id: string) {
    const kv = await startKvStore(layers(id).options)
    onTestFinished(() => kv.close())
    return kv
  }
  return { environment, open, layers, start }
}

async function restoreOntoAll(restore = restoreNode, delayMs = 0) {
  const { kv } = await startCluster()
  await kv.put('key', 'kept')
  const bytes: number[] = []
  for await (const chunk of kv.backup()) bytes.push(...chunk)
  const { environment, open, start } = createMachines(delayMs)
  for (const { id } of membership) {
    await using storage = open(id)
    await restore(storage, Uint8Array.from(bytes), { id, membership, restoredAt, environment })
  }
  return start
}

test('the revision is raised once, before the writes of any member, which keep their order', async () => {
  const start = await restoreOntoAll()
  const writes = []
  for (const { id } of membership) {
    const kv = await start(id)
    writes.push(Promise.all([kv.put(id, 'first'), kv.put(id, 'second')]))
  }
  const revisions = (await Promise.all(writes)).map((both) => both.map(({ revision }) => revision))
  for (const [first, second] of revisions) expect(second).toBeGreaterThan(first!)
  expect(revisions.flat().toSorted((a, b) => a - b)).toEqual(
    [1, 2, 3, 4, 5, 6].map((n) => NEW_YEAR + n),
  )
})

async function startAll(restore: typeof restoreNode, delayMs: number) {
  const start = await restoreOntoAll(restore, delayMs)
  const [kv] = await Promise.all(membership.map(({ id }) => start(id)))
  return kv!
}

test.each([
  [60_000, NEW_YEAR + 60_000_000],
  [0, NEW_YEAR],
  [-60_000, NEW_YEAR],
])('a start %i ms after restoredAt continues from revision %i', async (delayMs, revision) => {
  const kv = await startAll(restoreKvStore, delayMs)
  expect(await kv.put('key', 'new')).toEqual({ revision: revision + 1 })
})

test('a linearizable read waits for the raise, so that its revision stays readable', async () => {
  const kv = await startAll(restoreKvStore, 60_000)
  const { revision } = await kv.range({ prefix: 'k' })
  await kv.put('key', 'new')
  expect((await kv.get('key', { revision }))?.text).toBe('kept')
})

test('before the raise, only a local read is served', async () => {
  const kv = await (await restoreOntoAll(restoreKvStore))('d')
  expect((await kv.get('key', { consistency: { maxLagMs: Infinity } }))?.text).toBe('kept')
  await expect(kv.get('key')).rejects.toMatchObject({ code: 'UNAVAILABLE' })
})

test('the next leader raises the revision if the first one is deposed during its attempt', async () => {
  const start = await restoreOntoAll(restoreKvStore, 60_000)
  const stores = await Promise.all(membership.map(({ id }) => start(id)))
  const leader = await Promise.any(
    stores.map(async ({ node }) => {
      for await (const { role } of node.watch()) if (role === 'leader') return node
      throw new Error('the node has stopped')
    }),
  )
  await leader.transferLeadership()
  expect(await stores[0]!.put('key', 'new')).toEqual({ revision: NEW_YEAR + 60_000_001 })
})

test('an explicit amount is not raised further at the start', async () => {
  const firstCommands = bumpRevision({ by: 100 })
  const kv = await startAll(
    (storage, backup, options) => restoreKvStore(storage, backup, { ...options, firstCommands }),
    60_000,
  )
  expect(await kv.put('key', 'new')).toEqual({ revision: 103 })
})

test('a watch and a mirror that start before the raise receive the first write', async () => {
  const kv = await startAll(restoreKvStore, 60_000)
  const next = kv.watch('key')[Symbol.asyncIterator]().next()
  await using mirror = await kv.mirror({ prefix: 'k' })
  const { revision } = await kv.put('key', 'new')
  expect((await next).value).toMatchObject({ pair: { modRevision: revision } })
  await mirror.reached(revision)
  expect(mirror.pairs.get('key')?.text).toBe('new')
})

test('a watch from a revision that the raise skips is cancelled', async () => {
  const kv = await startAll(restoreKvStore, 60_000)
  const next = kv.watch('key', { startRevision: NEW_YEAR + 2 }).next()
  await expect(next).rejects.toMatchObject({ code: 'COMPACTED' })
})

test('a write that waits for the raise can time out or be aborted, and then has no effect', async () => {
  const start = await restoreOntoAll()
  const kv = await start('d')
  await expect(kv.put('key', 'late')).rejects.toMatchObject({ code: 'PROPOSAL_DROPPED' })
  const abort = new AbortController()
  const aborted = kv.put('key', 'aborted', { signal: abort.signal })
  abort.abort(new Error('cancelled'))
  await expect(aborted).rejects.toThrow('cancelled')
  await Promise.all([start('e'), start('f')])
  expect(await kv.put('other', '')).toEqual({ revision: NEW_YEAR + 1 })
  expect((await kv.get('key'))?.text).toBe('kept')
})

test('a write that waits for the raise fails when the store closes', async () => {
  const kv = await (await restoreOntoAll())('d')
  const [write] = await Promise.allSettled([kv.put('key', ''), kv.close()])
  expect(write).toMatchObject({ reason: { code: 'STOPPED' } })
})

test('a store that has grown and served since its recovery keeps its history', async () => {
  const { open, layers, start } = createMachines()
  const [d, e] = membership as [(typeof membership)[0], (typeof membership)[0]]
  // Plain nodes leave no record of the recovery.
  async function startPlain(id: string, first: object) {
    const { options, close } = layers(id)
    const node = await startNode({ ...options, ...first, stateMachine: kvStateMachine() })
    return { node, [Symbol.asyncDispose]: () => node.close().then(close) }
  }
  const request = { key: Uint8Array.of(0x6b), value: Uint8Array.of(0x76) }
  {
    await using first = await startPlain('d', { membership: [d] })
    await first.node.propose(encodeCommand({ type: 'put', request }))
  }
  {
    await using storage = open('d')
    await recoverCluster(storage, { id: 'd', members: [d], commitUncertain: true })
  }
  {
    await using survivor = await startPlain('d', {})
    await using _ = await startPlain('e', { contacts: [d] })
    await survivor.node.read()
    await survivor.node.addMember(e)
  }
  const [kv] = await Promise.all([start('d'), start('e')])
  expect(await kv.put('k', 'new')).toEqual({ revision: 3 })
  expect((await kv.get('k', { revision: 2 }))?.text).toBe('v')
})
