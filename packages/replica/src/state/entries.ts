/**
 * Raft log entry types. These objects are encoded directly, so their fields are part of the log
 * format.
 *
 * Format 1 members ignore unknown fields but stop on unknown entry types, so format 2 types must
 * not be written before the {@link Reformat} entry.
 */
import type { LogIndex, NodeId } from '@coracle/raft-core'
import type { Packed } from '../codec/packed.ts'
import type { DistrustReason } from './comparison.ts'

export type Entry = FirstFormat | SecondFormat

type FirstFormat = Register | Unregister | Batch | Tick | Upgrade | Check | Report | NoOp

type SecondFormat = Reformat | Absence | Receipt | TieBreak | Transfer | SnapshotChunk

/** An entry's timestamp and random seed, chosen by the proposer. */
export interface Stamp {
  readonly now: number
  readonly seed: number
}

/** Opens a session for a new process and closes the member's previous session. */
export interface Register extends KeyLimits {
  readonly type: 'register'
  readonly member: NodeId
  /** The id of the session to close, or 0. */
  readonly replaces: LogIndex
  /** The newest machine version that the process supports. */
  readonly version: number
  /**
   * Random id that lets the process recognise its own registration, which marks the end of replay.
   */
  readonly process?: number
  readonly release?: Release
  readonly additions?: readonly Addition[]
}

/** Describes the code that a process runs. Format 1 processes do not send it. */
export interface Release {
  /** Source digests by machine version. */
  readonly code: Map<number, Code>
  /** The paths of the fields that `initial` returns in the newest version. */
  readonly fields: readonly string[]
  /**
   * Paths of the `initial` fields in this release and earlier releases. Each process copies the
   * list, so that a rollback does not lose it. Absent if the process has a pending migration or
   * runs 0.3.0.
   */
  readonly givenFields?: readonly string[]
  /** The JavaScript engine version, which can affect rounding in `**` and `Math` functions. */
  readonly engine: string
  readonly maxResultBytes: number
}

/**
 * Source code digests. Equal digests do not guarantee equal behaviour, because callees are not
 * hashed.
 */
export interface Code {
  readonly commands: Map<string, string>
  readonly onTimer: string
}

/** A field added to `initial`: its JSON-encoded path and its value. */
export type Addition = readonly [path: string, value: Packed]

export interface NoOp {
  readonly type: 'no-op'
  /**
   * Resends a session's release metadata, which members on log format 1 omit from their snapshots.
   */
  readonly announces?: readonly [session: LogIndex, release: Release]
}

/**
 * Switches to log format 2. Ignored if the sessions have changed since the entry was proposed.
 * Includes each session's release metadata, which may be missing from format 1 snapshots.
 */
export interface Reformat {
  readonly type: 'reformat'
  readonly releases: Map<LogIndex, Release>
}

/**
 * Idempotency key limits. They affect which calls are applied, so they are replicated through the
 * log.
 */
export interface KeyLimits {
  readonly idempotencyMs: number
  readonly maxIdempotencyBytes: number
}

/** Closes the session of a removed member. */
interface Unregister {
  readonly type: 'unregister'
  readonly member: NodeId
}

/**
 * Marks a session as inactive.
 *
 * - `closed`: written by the process itself during a clean shutdown.
 * - `departed`: written by the leader once the closed member has been a learner for some time. The
 *   member then no longer blocks new commands or versions.
 */
export interface Absence {
  readonly type: 'absence'
  readonly session: LogIndex
  readonly absence: 'closed' | 'departed'
}

/** A batch of calls. Retries propose identical bytes. */
export interface Batch extends Stamp {
  readonly type: 'batch'
  readonly session: LogIndex
  readonly sequence: number
  /** The lowest unacknowledged sequence number. */
  readonly floor: number
  readonly calls: readonly Call[]
  readonly receipts?: Receipts
}

/**
 * Checksums of the outcomes returned to callers, as a flat list of (sequence number, checksum)
 * pairs.
 */
type Receipts = readonly number[]

/**
 * A log entry with checksums of command results. Used when there is no outgoing batch to attach the
 * checksums to.
 */
export interface Receipt {
  readonly type: 'receipt'
  readonly session: LogIndex
  readonly receipts: Receipts
  readonly seal?: StateChecksum
}

/** The state digest as of `changeIndex`, used to verify log replay. */
export interface StateChecksum {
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

/** Starts a consistency check. Every replica computes its state digest at this entry. */
interface Check {
  readonly type: 'check'
  readonly voters: readonly NodeId[]
  /** Set if the check was started because a command returned different results on two replicas. */
  readonly mismatch?: true
}

/** A member's digest for a consistency check. */
export interface Report {
  readonly type: 'report'
  readonly check: LogIndex
  readonly member: NodeId
  readonly digest: string
  readonly doubt?: DistrustReason
}

/** Records the state that the leader chose when a consistency check found no majority. */
export interface TieBreak {
  readonly type: 'ruling'
  readonly check: LogIndex
  readonly digest: string
}

/** Requests a member's snapshot as of this entry, to repair diverged replicas. */
interface Transfer {
  readonly type: 'transfer'
  readonly source: NodeId
}

/** A snapshot chunk in a state transfer. */
export interface SnapshotChunk {
  readonly type: 'part'
  /** Log index of the transfer request. */
  readonly transfer: LogIndex
  readonly number: number
  readonly isLast: boolean
  readonly bytes: Uint8Array
}
