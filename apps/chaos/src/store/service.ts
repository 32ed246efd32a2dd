/** A member that is built from the core packages alone, like the program in the README. */
import { kvStateMachine, startKvStore } from '@coracle/kv-state-machine'
import { bootstrapMembership, consoleTrace, type Peer } from '@coracle/raft-core'
import { levelStorage } from '@coracle/storage-level'
import { flags, logSnapshots } from '../service-support.ts'
import { serve } from './front-end.ts'
import { createTransport, listenerIn, prepareProcess } from './setup.ts'

prepareProcess()

const id = String(flags['id'])
const peers = JSON.parse(String(flags['peers'])) as readonly Peer[]
const isInitialMember = peers.some((peer) => peer.id === id)
const logEvent = consoleTrace()

const storage = levelStorage({ location: String(flags['data-dir']) })
const transport = createTransport()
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
const frontEnd = serve({ open: async () => kv }, listenerIn('listen-client-urls'), stopping.signal)
const failure = await Promise.race([kv.node.stopped, terminated])
if (failure !== null) throw failure
stopping.abort()
// The front end closes last, so that the store closes under load. A leaked handle blocks the exit.
for (const layer of [kv, transport, storage]) await layer.close()
frontEnd.close()
