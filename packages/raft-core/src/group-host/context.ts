import type { GroupCatalog, GroupDisk } from '../contracts/group-catalog.ts'
import type { MetricRecorder } from '../node/metrics/recorder.ts'
import type { SharedState } from '../shared-transport/group-transport.ts'
import type { SharedTransport } from '../shared-transport/shared-transport.ts'
import type { NodeId, Peer } from '../types.ts'
import type { Warn } from '../warnings/warnings.ts'
import type { GroupHostOptions, HostedGroup } from './contract.ts'

/** What the components of a host share. */
export interface HostContext<Group extends HostedGroup> {
  /** The id of this process. */
  readonly id: NodeId
  readonly options: Pick<
    GroupHostOptions<Group>,
    'start' | 'deleteState' | 'unloadAfterMs' | 'maxLoadedGroups' | 'allowRollback'
  >
  readonly network: Pick<SharedTransport, 'nodeOptions'>
  readonly shared: SharedState
  readonly disk: GroupDisk
  readonly catalog: GroupCatalog
  /** The metrics of all groups. */
  readonly totals: MetricRecorder
  /** Aborted when the host stops. */
  readonly signal: AbortSignal
  readonly warn: Warn
  /** The processes that have not connected since a start with `allowRollback`. */
  readonly awaitedPeers: () => readonly NodeId[]
  /** Undefined unless the host unloads replicas. Records with another value do not count as unloaded. */
  readonly unloadEpoch: number | undefined
  self(): Peer
  peers(): readonly Peer[]
  /** Whether a process is down, unresponsive or unknown. */
  readonly isLost: (process: NodeId) => boolean
  /** Whether a process in `peers` has never reached this directory, and so may know that it replaces a lost one. */
  readonly isUnheard: (process: NodeId) => boolean
  /** Runs background work for a group. A failure becomes a warning. */
  readonly spawn: (name: string, work: Promise<unknown>) => void
  /** Called when a replica begins to start, and when it has stopped. */
  onRun(name: string, isStarted: boolean): void
  /** Called when the data of a replica has been deleted. */
  onDeleted(name: string): void
  /** Keeps a replica loaded until the result is disposed. */
  hold(name: string): Disposable
  /** Warns of a group's failure, and checks whether the whole directory has failed. */
  onFailure(message: string): void
  readonly onRollback: (evidence: string) => void
}
