/** One process: a member of every room's Raft group, with one Raft port and one directory. */
import { HOST, type MemberConfig, runUntilStopped, TRANSPORTS } from '@coracle/demo-kit'
import { sharedLevelStorage } from '@coracle/storage-level'
import { Groups } from './groups.ts'
import { startRoom } from './room.ts'
import { serveRooms } from './server.ts'

const config = JSON.parse(process.argv[2] ?? '') as MemberConfig
const { id, peers } = config
const listen = { host: HOST, port: config.raftPort }

// These resources are closed in reverse order at the end of the program.
await using disk = sharedLevelStorage({
  location: config.directory,
  // A process that lost its directory has forgotten its votes, and must not restart with its old ID.
  createIfMissing: config.isFirstStart,
})
const transport = TRANSPORTS[config.transport]({ id, cluster: 'demo-rooms', listen })
await using rooms = new Groups({ peers, transport, disk, startGroup: startRoom })
await rooms.start()
await using _ = await serveRooms(config.httpPort, rooms)

await runUntilStopped()
