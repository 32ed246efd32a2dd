/**
 * The commands that replicas write to the Raft log, each encoded as it stands here.
 *
 * A member of format 1 ignores fields that it does not know, and stops at a type that it does not
 * know. So the types of format 2 are written only from the {@link Reformat} on.
 */
import type { LogIndex, NodeId } from '@coracle/raft-core'
import type { Packed } from '../codec/packed.ts'
import type { Doubt } from './comparison.ts'

export type Entry = FirstFormat | SecondFormat

type FirstFormat = Register | Unregister | Batch | Tick | Upgrade | Check | Report | NoOp

type SecondFormat = Reformat | Absence | Receipt | Ruling | Transfer | Part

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
  /** A random number by which the process knows its own entry, and so the end of its replay. */
  readonly process?: number
  readonly release?: Release
  readonly additions?: readonly Addition[]
}

/** The code of one process. A process of format 1 announces none. */
export interface Release {
  /** By version of the machine. */
  readonly code: Map<number, Code>
  /** The paths of the fields that `initial` returns in the newest version. */
  readonly fields: readonly string[]
  /**
   * Those and the fields of earlier releases, which each process hands on so that they outlast a
   * rollback. Absent if the process has brought a migration, or runs 0.3.0.
   */
  readonly givenFields?: readonly string[]
  /** The version of the JavaScript engine, on which the last digits of `**` and `Math` depend. */
  readonly engine: string
  readonly maxResultBytes: number
}

/** Digests of source texts. Equal ones prove nothing, since a function may call others. */
export interface Code {
  readonly commands: Map<string, string>
  readonly onTimer: string
}

/** A new field of `initial`: the keys from the state down to it, as JSON, and its value. */
export type Addition = readonly [path: string, value: Packed]

export interface NoOp {
  readonly type: 'no-op'
  /** Repeats a release, since a member of format 1 leaves it out of the snapshots that it sends. */
  readonly announces?: readonly [session: LogIndex, release: Release]
}

/**
 * Switches to format 2, unless the sessions have changed. It brings the releases of all, since until
 * now a replica may have lost some.
 */
export interface Reformat {
  readonly type: 'reformat'
  readonly releases: Map<LogIndex, Release>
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

/**
 * - `closed`: the process of the session has ended by `close`, and says so itself.
 * - `departed`: the leader has since seen its member without a vote for a while, so that its code no
 *   longer holds up new commands and versions.
 */
export interface Absence {
  readonly type: 'absence'
  readonly session: LogIndex
  readonly absence: 'closed' | 'departed'
}

/** Calls that were made together. A retry proposes the same bytes. */
export interface Batch extends Stamp {
  readonly type: 'batch'
  readonly session: LogIndex
  readonly sequence: number
  /** The lowest sequence number whose outcome the session still awaits. */
  readonly floor: number
  readonly calls: readonly Call[]
  readonly receipts?: Receipts
}

/** What a session has told its callers: sequence numbers and checksums of outcomes alternate. */
export type Receipts = readonly number[]

/** The receipts that no batch has taken along. */
export interface Receipt {
  readonly type: 'receipt'
  readonly session: LogIndex
  readonly receipts: Receipts
  readonly seal?: Seal
}

/** The digest of the state after the entry that last changed it, for a replay to compare with. */
export interface Seal {
  readonly changeIndex: LogIndex
  readonly digest: string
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
  /** Its proposer has computed another outcome than a caller was told. */
  readonly mismatch?: true
}

/** A member's digest for a check. */
export interface Report {
  readonly type: 'report'
  readonly check: LogIndex
  readonly member: NodeId
  readonly digest: string
  readonly doubt?: Doubt
}

/** The leader ends a check in which no majority agrees. */
export interface Ruling {
  readonly type: 'ruling'
  readonly check: LogIndex
  readonly digest: string
}

/** Asks a member for its snapshot as of this entry, for the replicas that have diverged. */
export interface Transfer {
  readonly type: 'transfer'
  readonly source: NodeId
}

/** A piece of that snapshot. */
export interface Part {
  readonly type: 'part'
  /** The index of the transfer. */
  readonly transfer: LogIndex
  readonly number: number
  readonly isLast: boolean
  readonly bytes: Uint8Array
}
