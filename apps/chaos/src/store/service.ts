/** A member that is built from the core packages alone, like the program in the README. */
import { Console } from 'node:console'
import { subscribe } from 'node:diagnostics_channel'
import type { Socket } from 'node:net'
import { kvStateMachine, startKvStore } from '@coracle/kv-state-machine'
import { bootstrapMembership, consoleTrace, type Peer } from '@coracle/raft-core'
import { levelStorage } from '@coracle/storage-level'
import { grpcTransport } from '@coracle/transport-grpc'
import { tcpTransport } from '@coracle/transport-tcp'
import { addresses, exitWithParent, flags, log, logSnapshots } from '../service-support.ts'
import { serve } from './front-end.ts'

exitWithParent()
// `consoleTrace` writes to standard output, but the test keeps only standard error.
globalThis.console = new Console(process.stderr)
// The proxies cannot find the sender's ID in gRPC's compressed headers, so report each connection.
subscribe('net.client.socket', (message) => {
  const { socket } = message as { readonly socket: Socket }
  socket.once('connect', () => {
    const { localPort, remotePort } = socket
    log('opened a connection', { localPort, remotePort })
  })
})

const id = String(flags['id'])
const peers = JSON.parse(String(flags['peers'])) as readonly Peer[]
const isInitialMember = peers.some((peer) => peer.id === id)
const logEvent = consoleTrace()

const storage = levelStorage({ location: String(flags['data-dir']) })
const transport = (flags['transport'] === 'grpc' ? grpcTransport : tcpTransport)({
  id,
  cluster: 'chaos',
  listen: listenerIn('listen-peer-urls'),
})
const kv = await startKvStore({
  id,
  storage,
  transport,
  stateMachine: kvStateMachine(),
  ...(isInitialMember ? { membership: bootstrapMembership(peers) } : { contacts: peers }),
  snapshotEntries: Number(flags['snapshot-count']),
  keepEntries: Number(flags['snapshot-catchup-entries']),
  trace(event) {
    logEvent(event)
    logSnapshots(event)
  },
})

const stopping = new AbortController()
const terminated = new Promise<null>((resolve) => process.once('SIGTERM', () => resolve(null)))
const frontEnd = serve(kv, listenerIn('listen-client-urls'), stopping.signal)
const failure = await Promise.race([kv.node.stopped, terminated])
if (failure !== null) throw failure
stopping.abort()
// The front end closes last, so that the store closes under load. A leaked handle blocks the exit.
for (const layer of [kv, transport, storage]) await layer.close()
frontEnd.close()

function listenerIn(flag: string): { readonly host: string; readonly port: number } {
  const [host = '', port] = addresses(flag).join().split(':')
  return { host, port: Number(port) }
}
