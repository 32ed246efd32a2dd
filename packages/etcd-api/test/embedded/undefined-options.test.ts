import { bootstrapMembership, startNode } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { withUndefined } from '@coracle/tooling-test-support/options'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, test } from 'vitest'
import {
  type ClusteredServerOptions,
  startCluster,
  type StartedMember,
  startServer,
} from '../../src/index.ts'

const nested = { limits: withUndefined(), auth: withUndefined() }

async function cluster(parts: Parameters<ClusteredServerOptions<StartedMember>['cluster']>[0]) {
  const id = 'a1'
  const node = await startNode({
    ...parts,
    id,
    membership: bootstrapMembership([{ id, address: '' }]),
    storage: memoryStorage(),
    transport: memoryNetwork().transport(id),
  })
  return { node, [Symbol.asyncDispose]: () => node.close() }
}

test.for([
  ['startServer', () => startServer(withUndefined(nested))],
  ['startServer with cluster', () => startServer(withUndefined({ ...nested, cluster }))],
  ['startCluster', () => startCluster(withUndefined(nested))],
] as const)('%s uses the default for an undefined option', async ([, start]) => {
  await using server = await start()
  const { client } = server
  await client.put('a', '1', withUndefined())
  expect(await client.get('a', withUndefined())).toMatchObject({ text: '1' })
  await expect(client.put('large', new Uint8Array(1_600_000))).rejects.toThrow('too large')
})
