/** Stores of several members whose restore or recovery did not raise the revision. */
import { recoverCluster, restoreNode, startNode } from '@coracle/raft-core'
import { memoryDisk } from '@coracle/storage-memory'
import { virtualWorld } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, onTestFinished, test } from 'vitest'
import { encodeCommand, kvStateMachine, startKvStore } from '../src/index.ts'
import { startCluster } from './kv-cluster.ts'

const membership = ['d', 'e', 'f'].map((id) => ({ id, address: id }))
const restoredAt = new Date('2026-01-01')
/** The revision that the clock gives at `restoredAt`. */
const NEW_YEAR = 31_536_000_000_000

function createMachines() {
  const environment = { ...virtualWorld().environment, timeOfDay: () => restoredAt.getTime() }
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

async function restoreOntoAll() {
  const { kv } = await startCluster()
  await kv.put('key', 'kept')
  const bytes: number[] = []
  for await (const chunk of kv.backup()) bytes.push(...chunk)
  const { environment, open, start } = createMachines()
  for (const { id } of membership) {
    await using storage = open(id)
    await restoreNode(storage, Uint8Array.from(bytes), { id, membership, restoredAt, environment })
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

test('a write that waits for the raise can time out or be aborted, and then has no effect', async () => {
  const start = await restoreOntoAll()
  const kv = await start('d')
  await expect(kv.put('key', 'late')).rejects.toMatchObject({ code: 'PROPOSAL_DROPPED' })
  const abort = new AbortController()
  const aborted = kv.put('key', 'aborted', { signal: abort.signal })
  abort.abort(new Error('cancelled'))
  await expect(aborted).rejects.toThrow('cancelled')
  await start('e')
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
