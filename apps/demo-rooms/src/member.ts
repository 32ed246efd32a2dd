/** One process: a member of many Raft groups, with one Raft port and one directory. */
import { HOST, type MemberConfig, runUntilStopped, TRANSPORTS } from '@coracle/demo-kit'
import { sharedLevelStorage } from '@coracle/storage-level'
import { forwarder } from './forward.ts'
import { Rooms } from './rooms.ts'
import { serveRooms } from './server.ts'

const config = JSON.parse(process.argv[2] ?? '') as MemberConfig
const { id, peers, isFirstStart, httpPort, raftPort } = config
const listen = { host: HOST, port: raftPort }

// These resources are closed in reverse order at the end of the program.
await using disk = sharedLevelStorage({
  location: config.directory,
  // The host detects a lost directory once it hears from a peer. This option fails immediately.
  createIfMissing: isFirstStart,
})
await using rooms = await Rooms.start({
  self: { id, address: `${HOST}:${raftPort}` },
  initial: peers,
  isFirstStart,
  maxRooms: 100_000,
  transport: TRANSPORTS[config.transport]({ id, cluster: 'demo-rooms', listen }),
  disk,
})

/** Every process has the same distance between its two ports. */
function httpPortOf(peer: string): number {
  const address = rooms.processes.get(peer)?.address ?? ''
  return Number(address.split(':').at(-1)) + httpPort - raftPort
}

await using _ = await serveRooms(httpPort, rooms, forwarder(httpPortOf))

const failure = await Promise.race([runUntilStopped(), rooms.host.stopped])
if (failure) throw failure
