import { bootstrapMembership, memoryStateFiles, startNode } from '@coracle/raft-core'
import { memoryDisk, memoryStorage } from '@coracle/storage-memory'
import { virtualWorld } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, test, vi } from 'vitest'
import {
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
