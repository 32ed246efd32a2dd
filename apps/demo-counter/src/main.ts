import { startNode } from '@coracle/raft-core'
import { memoryStorage } from '@coracle/storage-memory'
import { memoryNetwork } from '@coracle/transport-memory'
import { counter } from './counter.ts'

const network = memoryNetwork()
const membership = ['a', 'b', 'c'].map((id) => ({ id, address: '' }))

const members = await Promise.all(
  membership.map(async ({ id }) => {
    const parts = { storage: memoryStorage(), transport: network.transport(id) }
    const stateMachine = counter()
    const node = await startNode({ id, membership, stateMachine, ...parts })
    return { stateMachine, node }
  }),
)

// Any node accepts proposals. Followers forward them to the leader.
for (const { node } of members) {
  const { index, result } = await node.propose(Uint8Array.of(1))
  console.log(`${node.id}: the counter is ${result}, as of entry ${index}`)
}

// `read` waits until this node has applied all previously acknowledged writes.
for (const { node, stateMachine } of members) {
  await node.read()
  console.log(`${node.id}, a ${node.status().role}, holds ${stateMachine.count}`)
}

for (const { node } of members) await node[Symbol.asyncDispose]()
