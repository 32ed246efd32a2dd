import type { Operation } from '@coracle/linearizability'
import type {
  AppendBatch,
  Command,
  Consistency,
  Entry,
  LogIndex,
  Membership,
  Message,
  NodeId,
  NodeStatus,
  Position,
  RaftEvent,
  Term,
} from '@coracle/raft-core'
import type { Fault } from '../environment/faults.ts'
import type { AnyWorkload } from '../workload/workload.ts'

/** An operation of the clients' history, and the number of its command; 0 for reads. */
export interface Recorded {
  readonly number: number
  readonly operation: Operation<unknown, unknown>
}

/** What a node's disk holds durably: what a power loss at this moment would leave. */
export interface DiskView {
  readonly term: Term
  readonly votedFor: NodeId | null
  readonly lastIndex: LogIndex
  readonly compactedIndex: LogIndex
  readonly snapshotIndex: LogIndex
  /** The last position that it holds, in its log or snapshot. */
  readonly lastPosition: Position
  /** The term of the entry at `index`, or null if the disk holds none there. */
  termAt(index: LogIndex): Term | null
  /** The membership entries of the log. */
  readonly memberships: readonly Entry[]
  /** The membership of the snapshot. */
  readonly snapshotMembership: Membership | null
}

/** One life of a node: from a start to a crash or shutdown. */
export interface Life {
  readonly id: NodeId
  /** 1 for the first life of this node, and so on. */
  readonly number: number
  readonly disk: DiskView
}

/** A request to a node. */
export interface Request {
  readonly kind:
    | 'propose'
    | 'read'
    | 'transfer'
    | 'snapshot'
    | 'change'
    | 'replacement'
    | 'reconfiguration'
    | 'forgetting'
  readonly life: Life
  readonly calledAt: number
  /** Identifies a proposal: its command carries the number. */
  readonly number: number
  /** The nodes that a change adds, which were never members before. */
  readonly newcomers: readonly NodeId[]
  /** The index of the membership that a change requires (compare and set); null for any. */
  readonly expectedIndex: LogIndex | null
  /** The consistency that a read requires. */
  readonly consistency: Consistency
}

/** A new cluster, recovered from one survivor after a permanent quorum loss. */
export interface Renewal {
  readonly position: Position
  readonly membership: Membership
  /** The new cluster keeps the history that was applied up to this index, and nothing after it. */
  readonly kept: LogIndex
}

/** The outcome of a request: `lost` if the node crashed before it answered. */
export type Ending =
  | { readonly type: 'done'; readonly index: LogIndex; readonly term: Term }
  | { readonly type: 'failed'; readonly code: string }
  | { readonly type: 'lost' }

/** Whether the error code promises that a proposal did not happen, and never will. */
export function didNotHappen(ending: Ending): boolean {
  return ending.type === 'failed' && DID_NOT_HAPPEN.includes(ending.code)
}

const DID_NOT_HAPPEN: readonly string[] = [
  'PROPOSAL_DROPPED',
  'PROPOSAL_TOO_LARGE',
  'NOT_LEADER',
  'MEMBERSHIP_CHANGE_PENDING',
  'MEMBERSHIP_CHANGE_REFUSED',
]

/** Receives everything that happens in a simulation, from outside the nodes. */
export interface Observer {
  started?(life: Life): void
  happened?(life: Life, event: RaftEvent): void
  /** A node passes a message to the network. */
  sent?(life: Life, message: Message): void
  /** A write became durable; the node need not know it yet. */
  persisted?(life: Life, batch: AppendBatch): void
  applied?(life: Life, command: Command): void
  /** The state machine restored a snapshot, which was taken at `index` with this fingerprint. */
  restored?(life: Life, index: LogIndex, fingerprint: string): void
  /** The state machine's fingerprint after the command at `index`. */
  reached?(life: Life, index: LogIndex, fingerprint: string): void
  /** The state machine's own digest after the command at `index`. */
  digested?(life: Life, index: LogIndex, digest: string): void
  asked?(request: Request): void
  answered?(request: Request, ending: Ending): void
  /** A fault was injected. */
  injected?(fault: Fault): void
  /** @deprecated Renamed to `injected`. */
  befell?(fault: Fault): void
  recovered?(renewal: Renewal): void
  /** The operation of a client completed, or never will. */
  recorded?(recorded: Recorded): void
  /** The run is over, and the nodes of `core` are healthy: checks the final state. */
  ended?(core: readonly NodeId[]): void
}

/** Reports a violation. Only the first one counts. */
export type Violated = (why: string) => void

/** An invariant, checked throughout the simulation. */
export interface Property {
  readonly name: string
  watch(violated: Violated, world: WorldView): Observer
}

/** The cluster as seen from outside its nodes. */
export interface WorldView {
  /** All nodes that ever existed, members or not. */
  readonly nodes: readonly NodeId[]
  readonly founders: Membership
  /** The status of a running node; null if it is down. */
  statusOf(id: NodeId): NodeStatus | null
  /** The content of a node's disk, also while the node is down. */
  diskOf(id: NodeId): DiskView
  /** The state machine under test, and its requests. */
  readonly workload: AnyWorkload
  now(): number
  /** Clock drift of a node: how much longer a tick takes there than it should; 1 is exact. */
  driftOf(id: NodeId): number
}

/** All events that an observer can receive. */
const EVENTS = [
  'started',
  'happened',
  'sent',
  'persisted',
  'applied',
  'restored',
  'reached',
  'digested',
  'asked',
  'answered',
  'recorded',
  'injected',
  'recovered',
  'ended',
] as const satisfies readonly (keyof Observer)[]

type Listeners = Record<(typeof EVENTS)[number], ((...what: never[]) => void)[]>

/** Forwards every event to several observers. */
export class Audience {
  readonly #listeners = Object.fromEntries(
    EVENTS.map((event) => [event, []]),
  ) as unknown as Listeners
  readonly observer = Object.fromEntries(
    EVENTS.map((event) => {
      const listeners = this.#listeners[event] as ((...what: unknown[]) => void)[]
      const tell = (...what: unknown[]): void => {
        for (const listener of listeners) listener(...what)
      }
      return [event, tell]
    }),
  ) as unknown as Required<Observer>

  add(observer: Observer): void {
    for (const event of EVENTS) {
      const method = event === 'injected' && observer.injected === undefined ? 'befell' : event
      const listener: ((...what: never[]) => void) | undefined = observer[method]?.bind(observer)
      if (listener !== undefined) this.#listeners[event].push(listener)
    }
  }
}
