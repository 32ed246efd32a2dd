/** A store whose node is started by the `cluster` option. */
import { bootstrapMembership, startNode } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { virtualWorld } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { expect, test, vi } from 'vitest'
import { kvStateMachine, startKvStore } from '../src/index.ts'

const nodeOptions = () => ({
  id: 'a',
  membership: bootstrapMembership([{ id: 'a', address: '' }]),
  storage: memoryStorage(),
  transport: memoryNetwork({ environment: virtualWorld().environment }).transport('a'),
})

const start = (options: object = {}) =>
  startKvStore({
    stateMachine: kvStateMachine(),
    environment: virtualWorld().environment,
    async cluster(parts) {
      const node = await startNode({ ...nodeOptions(), ...parts, ...options })
      return { node, parts, [Symbol.asyncDispose]: vi.fn(() => node.close()) }
    },
  })

test("the member receives the store's environment, and closes with the store", async () => {
  const kv = await start()
  await kv.close()
  expect(kv.member.parts.environment).toBe(virtualWorld().environment)
  expect(kv.member[Symbol.asyncDispose]).toHaveBeenCalledOnce()
})

test("the minimum TTL follows the member's election timeout", async () => {
  await using kv = await start({ tickMs: 400, electionTicks: 10 })
  expect((await kv.leases.grant(1)).ttl).toBe(6)
})

test.each([
  [34, 2],
  [8, 1],
])('a member that allows %i pending proposals accepts %i writes', async (limit, accepted) => {
  await using kv = await start({ maxPendingProposals: limit })
  const writes = await Promise.allSettled(Array.from('abc', (key) => kv.put(key, '')))
  expect(writes.filter(({ status }) => status === 'fulfilled')).toHaveLength(accepted)
})

test('the member is closed if the store fails to start', async () => {
  const node = { reconfigure: () => Promise.reject(new Error('stopped')) } as never
  const member = { node, [Symbol.asyncDispose]: vi.fn(async () => {}) }
  const starting = startKvStore({ stateMachine: kvStateMachine(), cluster: async () => member })
  await expect(starting).rejects.toThrow('stopped')
  expect(member[Symbol.asyncDispose]).toHaveBeenCalledOnce()
})

test.each([
  ['cluster must be a function', 'name'],
  ['the result of cluster', async () => {}],
  ['reconfigure must be a function', async () => ({ node: {} })],
])('an invalid cluster option is rejected with "%s"', async (message, cluster) => {
  const options = { stateMachine: kvStateMachine(), cluster }
  await expect(startKvStore(options as never)).rejects.toThrow(message)
})

test("a transport's cluster name among a node's options does not select a member", async () => {
  const { environment } = virtualWorld()
  const options = { ...nodeOptions(), environment, cluster: 'name' }
  const starting = startKvStore({ ...options, stateMachine: kvStateMachine() })
  await expect(starting).rejects.toThrow('unknown option cluster')
})
