import { bootstrapMembership, memoryStateFiles, startNode } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { withUndefined } from '@coracle/tooling-test-support/options'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, test } from 'vitest'
import { durableKvStateMachine, kvStateMachine, startKvStore } from '../src/index.ts'

const nodeOptions = () => ({
  id: 'a',
  membership: bootstrapMembership([{ id: 'a', address: '' }]),
  storage: memoryStorage(),
  transport: memoryNetwork().transport('a'),
})

test.for([
  ['in memory', () => kvStateMachine(withUndefined())],
  ['on disk', () => durableKvStateMachine(memoryStateFiles(), withUndefined())],
] as const)('a store %s uses the default for an undefined option', async ([, create]) => {
  const unset = withUndefined()
  const autoCompaction = withUndefined({ mode: 'periodic', retentionMs: 60_000 })
  await using kv = await startKvStore(
    withUndefined({ ...nodeOptions(), stateMachine: create(), autoCompaction }),
  )
  await using mirror = await kv.mirror({ prefix: '' }, unset)
  await using lease = await kv.lease(60, unset)
  await kv.leases.renew(lease, unset)
  const watch = kv.watch('a', unset)
  const { revision } = await kv.put('a', '1', unset)
  await mirror.reached(revision, unset)
  expect((await watch.next()).value).toMatchObject({ type: 'put' })
  const consistency = withUndefined({ maxLagMs: 1_000 })
  expect(await kv.get('a', withUndefined({ consistency }))).toMatchObject({ text: '1' })
  expect((await kv.range({ prefix: '' }, unset)).pairs).toHaveLength(1)
  const branches: object = { success: undefined, failure: undefined }
  expect(await kv.txn(branches, unset)).toMatchObject({ succeeded: true })
  expect(await kv.delete('a', unset)).toMatchObject({ deleted: 1 })
})

test('startKvStore with cluster accepts undefined options of a node', async () => {
  await using kv = await startKvStore(
    withUndefined({
      stateMachine: kvStateMachine(),
      async cluster(own) {
        const node = await startNode({ ...nodeOptions(), ...own })
        return { node, close: () => node.close(), [Symbol.asyncDispose]: () => node.close() }
      },
    }),
  )
  expect(await kv.put('a', '1')).toMatchObject({ revision: 2 })
})
