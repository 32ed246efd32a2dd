/** The interface between the main thread and the worker thread. */
import type {
  Command,
  Consistency,
  Entry,
  LiveOptions,
  LogIndex,
  NodeOptions,
  Position,
  RaftEvent,
  SnapshotMeta,
  Term,
} from '@coracle/raft-core'
import type { LogEvent } from '@coracle/raft-core/log'
import type { Health } from '../../health.ts'
import type { Endpoint } from '../../network/network.ts'
import type { PeerMessage } from '../../network/peer-channel.ts'
import type { ClusterOptions, StorageWrite } from '../../options.ts'
import type { Channel } from './channel.ts'
import type { SentError } from './errors.ts'
import type { StatusMemory } from './shared-status.ts'
import type { StreamCalls, StreamId } from './streams.ts'

export type ToWorker = Channel<MainCalls, WorkerCalls>
export type ToMain = Channel<WorkerCalls, MainCalls>

export interface WorkerSetup {
  readonly options: ClusterOptions
  /** The `durableIndex` of an in-memory state machine, or null for a durable state machine. */
  readonly durableIndex: LogIndex | null
  /** Undefined if the state machine does not implement `saveSyncPoint`. */
  readonly syncPoint: string | null | undefined
  /** Flags that indicate which optional callbacks the application provided. */
  readonly has: Readonly<
    Record<
      'snapshotBase' | 'needsInitialSnapshot' | 'trace' | 'onWrite' | 'wrapNetwork' | 'openChannel',
      boolean
    >
  >
  readonly status: StatusMemory
  readonly health: SharedArrayBuffer
  /** The worker writes the time on its own clock here, once every `tickMs`. */
  readonly heartbeat: SharedArrayBuffer
  readonly tickMs: number
}

/** Confirms that the caller of a request was still waiting at a certain time. */
export interface Approval {
  readonly id: number
  /** The term of the confirmation, or 0 if the `isWanted` callback has not been called yet. */
  readonly term: Term
  /**
   * The worker's latest heartbeat at that time. The main thread never supplies its own time, because
   * the clocks of two threads can have different origins.
   */
  readonly atMs: number
}

interface Cancellable {
  /** Null if the caller cannot cancel the request. */
  readonly approval: Approval | null
}

export interface SentProposal extends Cancellable {
  readonly command: Uint8Array
  readonly isUrgent?: boolean
  readonly isCommitEnough?: boolean
}

export type Event =
  | readonly ['log', LogEvent]
  | readonly ['trace', RaftEvent, cause?: SentError]
  | readonly ['write', StorageWrite]

/**
 * Names of the `RaftNode` methods that are forwarded to the worker unchanged. Each method takes an
 * options object as its last argument.
 */
export type NodeOperation =
  | 'transferLeadership'
  | 'forgetLeader'
  | 'changeMembership'
  | 'addMember'
  | 'replaceMember'

/**
 * The latest value of the state machine's `snapshotBase()`. The worker caches it, because the node
 * needs it synchronously.
 */
interface Base {
  readonly base: Uint8Array | undefined
}

interface WorkerCalls extends StreamCalls {
  start(setup: WorkerSetup): void
  propose(proposal: SentProposal): Position
  read(consistency: Consistency): LogIndex
  readLog(from: LogIndex): readonly Entry[]
  snapshot(atLeast: LogIndex): SnapshotMeta
  reconfigure(changes: Partial<LiveOptions>): NodeOptions
  operate(
    call: Cancellable & { name: NodeOperation; args: readonly unknown[]; options: object },
  ): unknown
  closeNode(none: null): void
  fetchHealth(none: null): Health
  backup(consistency: Consistency): StreamId
  remove(call: Cancellable & { id: string }): void
  leave(call: Cancellable): void
  defragment(none: null): void
  retire(none: null): void
  close(none: null): void
  /** `atMs` is the worker's latest heartbeat at the time of the call. */
  requestPeer(request: { address: string; text: string; atMs: number }): string
  toPeer(message: PeerMessage): void
}

export interface MainCalls extends StreamCalls {
  /** Returns the state machine's new `durableIndex`, or 0. */
  apply(commands: readonly Command[]): LogIndex
  /**
   * Starts a snapshot. Returns null if the state machine cannot take a snapshot now. Returns
   * undefined if only `prepareSnapshot` ran, in which case the worker must call again.
   */
  beginSnapshot(none: null): { stream: StreamId; isLive: boolean } | null | undefined
  /** Returns the state machine's new `durableIndex`. */
  restore(stream: StreamId): LogIndex
  saveSyncPoint(syncPoint: string): void
  loadSnapshot(none: null): Base & { value: SnapshotMeta | null }
  persist(meta: SnapshotMeta): Base & { value: number }
  writeSnapshot(snapshot: { meta: SnapshotMeta; stream: StreamId }): Base & { value: void }
  adopt(none: null): Base & { value: void }
  readSnapshot(
    base: Uint8Array | undefined,
  ): { meta: SnapshotMeta; bytes: number; stream: StreamId } | null
  findUnwanted(ids: readonly number[]): { unwanted: readonly number[]; atMs: number }
  ping(none: null): void
  events(events: readonly Event[]): void
  statusChanged(none: null): void
  beginShortage(shortage: { id: number; error: SentError }): void
  endShortage(id: number): void
  disposeSpace(none: null): void
  attach(endpoint: Omit<Endpoint, 'reply'>): void
  replyToPeer(text: string): string
  fromPeer(message: PeerMessage): void
  nodeStopped(cause: SentError | null): void
  stopped(cause: SentError | null): void
}
