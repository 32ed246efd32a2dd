import { bootstrapMembership, memoryStateFiles, startNode } from '@coracle/raft-core'
import { memoryDisk, memoryStorage } from '@coracle/storage-memory'
import { virtualWorld } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, test, vi } from 'vitest'
import {
  bumpRevision,
  durableKvStateMachine,
  kvStateMachine,
  restoreKvStore,
  startKvStore,
} from '../src/index.ts'
import { startCluster } from './kv-cluster.ts'

const peer = { id: 'd', address: '' }
const MACHINES = { memory: kvStateMachine, disk: () => durableKvStateMachine(memoryStateFiles()) }

function nodeOptions() {
  const { environment } = virtualWorld()
  return { id: 'd', environment, transport: memoryNetwork({ environment }).transport('d') }
}

test.each([
  ['memory', 'disk'],
  ['disk', 'memory'],
] as const)('a backup from %s restores to %s, twice, and repeats no revision', async (from, to) => {
  const { kv, leader } = await startCluster({}, MACHINES[from])
  await leader.kv.put('key', 'kept')
  const chunks: Uint8Array[] = []
  for await (const chunk of kv.backup()) chunks.push(chunk)
  async function* backup() {
    yield* chunks
  }
  let { revision: highest } = await kv.put('key', 'lost')

  for (const date of ['2026-01-01', '2026-01-02']) {
    const disk = memoryDisk()
    {
      await using storage = disk.open()
      const environment = { ...virtualWorld().environment, timeOfDay: () => Date.parse(date) }
      await restoreKvStore(storage, backup(), { ...peer, environment, firstCommands: undefined })
    }
    const onWarning = vi.fn<() => void>()
    await using restored = await startKvStore({
      ...nodeOptions(),
      storage: disk.open(),
      stateMachine: MACHINES[to](),
      onWarning,
    })
    expect((await restored.get('key'))?.text).toBe('kept')
    const { revision } = await restored.put('key', 'new')
    expect(revision).toBeGreaterThan(highest)
    expect(onWarning).not.toHaveBeenCalled()
    highest = revision
  }
})

test('restoreKvStore names restoreNode for the backup of another state machine', async () => {
  await using node = await startNode({
    ...nodeOptions(),
    membership: bootstrapMembership([peer]),
    storage: memoryStorage(),
    stateMachine: {
      durableIndex: 0,
      apply: () => [],
      async *snapshot() {
        yield new Uint8Array(100)
      },
      async restore() {},
    },
  })
  await expect(restoreKvStore(memoryStorage(), node.backup(), peer)).rejects.toThrow('restoreNode')
})

test.each([
  ['the default', undefined],
  ['explicit', bumpRevision()],
])(
  'two restores onto all members, with %s first commands, repeat no counter',
  async (_, firstCommands) => {
    const { kv } = await startCluster()
    let { revision: highest } = await kv.put('key', 'kept')
    const bytes: number[] = []
    for await (const chunk of kv.backup()) bytes.push(...chunk)
    const membership = ['d', 'e', 'f'].map((id) => ({ id, address: id }))
    const leases = new Set<unknown>()

    for (const restoredAt of [new Date('2026-01-01'), new Date('2026-01-02')]) {
      const network = memoryNetwork({ environment: virtualWorld().environment })
      const start = async (id: string, skewMs: number) => {
        const environment = {
          ...virtualWorld().environment,
          timeOfDay: () => restoredAt.getTime() + skewMs,
        }
        const disk = memoryDisk()
        const empty = disk.open()
        const options = { id, membership, environment }
        await restoreKvStore(empty, Uint8Array.from(bytes), {
          ...options,
          restoredAt,
          firstCommands,
        })
        await empty.close()
        return await startKvStore({
          ...options,
          storage: disk.open(),
          transport: network.transport(id),
        })
      }
      await using d = await start('d', -60_000)
      await using _ = await start('e', 0)
      await using f = await start('f', 60_000)
      expect((await d.get('key'))?.text).toBe('kept')
      const { revision } = await f.put('key', 'new')
      expect(revision).toBeGreaterThan(highest)
      highest = revision
      leases.add((await d.leases.grant(60)).id)
    }
    expect(leases.size).toBe(2)
  },
)
