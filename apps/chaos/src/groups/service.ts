/** A process with one `startKvStore` per group, which are started on demand as in demo-rooms. */
import { Groups } from '@coracle/demo-rooms/groups'
import { kvStateMachine, startKvStore } from '@coracle/kv-state-machine'
import { describeEvent, type Peer } from '@coracle/raft-core'
import { sharedLevelStorage } from '@coracle/storage-level'
import { fail, flags, log, logSnapshots } from '../service-support.ts'
import { serve } from '../store/front-end.ts'
import { createTransport, listenerIn, prepareProcess } from '../store/setup.ts'

/** Serves the requests that name no group, which include the watchers and leases. */
const DEFAULT_GROUP = 'default'

prepareProcess()
// The shared transport reports a group that failed to start only as a warning.
process.on('warning', fail)

const disk = sharedLevelStorage({
  location: String(flags['data-dir']),
  createIfMissing: flags['first-start'] === 'true',
})
const groups = new Groups({
  peers: JSON.parse(String(flags['peers'])) as readonly Peer[],
  transport: createTransport(),
  disk,
  async startGroup(parts, group) {
    const kv = await startKvStore({
      ...parts,
      stateMachine: kvStateMachine(),
      // Low enough that several groups need a snapshot after most faults.
      snapshotEntries: 50,
      keepEntries: 10,
      onWarning(message) {
        // This is correct if a member joins a group late, and a partition hides the leader.
        if (message.includes('does not bootstrap a new cluster')) log(message, { group })
        else fail(new Error(message))
      },
      trace(event) {
        if (event.type === 'role-changed') log(describeEvent(event), { group })
        logSnapshots(event)
      },
    })
    // `Groups` would restart a failed group, and hide the failure.
    kv.node.stopped.then((error) => error !== null && fail(error)).catch(fail)
    return kv
  },
})
await groups.start()

const stopping = new AbortController()
const terminated = new Promise((resolve) => process.once('SIGTERM', resolve))
const frontEnd = serve(
  {
    open: (group = DEFAULT_GROUP) => groups.open(group),
    listGroups: () => groups.list(),
    deleteGroup: (group) => groups.delete(group),
  },
  listenerIn('listen-client-urls'),
  stopping.signal,
)
await terminated
stopping.abort()
// The front end closes last, so that the groups close under load. A leaked handle blocks the exit.
await groups[Symbol.asyncDispose]()
await disk.close()
frontEnd.close()
