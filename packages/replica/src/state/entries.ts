/** The commands that replicas write to the Raft log, each encoded as it stands here. */
import type { LogIndex, NodeId } from '@coracle/raft-core'
import type { Packed } from '../codec/packed.ts'

export type Entry =
  | Register
  | Unregister
  | Batch
  | Tick
  | Upgrade
  | Check
  | Report
  | { readonly type: 'no-op' }

/** The time and the randomness of an entry, chosen by its proposer. */
export interface Stamp {
  readonly now: number
  readonly seed: number
}

/** A process opens its session, which ends that of the member's previous process. */
export interface Register extends KeyLimits {
  readonly type: 'register'
  readonly member: NodeId
  /** The id of the session to end, or 0. */
  readonly replaces: LogIndex
  /** The newest version of the machine that the process has. */
  readonly version: number
}

/** They decide what is applied, so they come from the log, not from each replica's options. */
export interface KeyLimits {
  readonly idempotencyMs: number
  readonly maxIdempotencyBytes: number
}

/** Ends the session of a removed member. */
export interface Unregister {
  readonly type: 'unregister'
  readonly member: NodeId
}

/** Calls that were made together. A retry proposes the same bytes. */
export interface Batch extends Stamp {
  readonly type: 'batch'
  readonly session: LogIndex
  readonly sequence: number
  /** The lowest sequence number whose outcome the session still awaits. */
  readonly floor: number
  readonly calls: readonly Call[]
}

export type Call = readonly [command: string, argument: Packed, idempotencyKey?: string]

/** Advances the replicated clock. */
export interface Tick extends Stamp {
  readonly type: 'tick'
  /** The index of the tick from which `elapsedMs` was measured. */
  readonly after: LogIndex
  readonly elapsedMs: number
  /** The last entry that the proposer had applied when it read its clock. */
  readonly seen: LogIndex
}

/** Switches to the next version of the machine. */
export interface Upgrade {
  readonly type: 'upgrade'
  readonly version: number
}

/** Every replica computes the digest of its state at this entry. */
export interface Check {
  readonly type: 'check'
  readonly voters: readonly NodeId[]
}

/** A member's digest for a check. */
export interface Report {
  readonly type: 'report'
  readonly check: LogIndex
  readonly member: NodeId
  readonly digest: string
}
