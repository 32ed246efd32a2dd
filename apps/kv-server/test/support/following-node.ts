/** Runs a follower process: `following-node.ts <id> <directory> <member IDs>`. */
import { join } from 'node:path'
import { bootstrapMembership, startNode } from '@coracle/raft-core'
import { fileStorage } from '@coracle/storage-file'
import { tcpTransport } from '@coracle/transport-tcp'

const [id = '', directory = '', ids = ''] = process.argv.slice(2)
const socketOf = (node: string): string => join(directory, `${node}.sock`)
const storage = fileStorage({ location: join(directory, id) })
const node = await startNode({
  id,
  membership: bootstrapMembership(
    ids.split(',').map((each) => ({ id: each, address: `unix://${socketOf(each)}` })),
  ),
  storage,
  transport: tcpTransport({ id, cluster: 'test', listen: { path: socketOf(id) } }),
  stateMachine: {
    durableIndex: 0,
    apply: (commands) => commands,
    async *snapshot() {},
    async restore() {},
  },
  // Ensure that the node under test wins the election.
  electionTicks: 10_000,
})
await node.stopped
