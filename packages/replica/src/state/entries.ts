/**
 * Raft log entry types. These objects are encoded directly, so their fields are part of the log
 * format.
 *
 * Members that support only log format 1 ignore unknown fields, but stop on an unknown entry type.
 * Entry types added in format 2 must therefore not be written before the {@link Reformat} entry.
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
  /** The id of the member's previous session, or 0 if the member has no session. */
  readonly replaces: LogIndex
  /** The newest state machine version that the process supports. */
  readonly version: number
  /**
   * A random id that lets the process recognise its own registration entry. Log replay ends at that
   * entry.
   */
  readonly process?: number
  readonly release?: Release
  readonly additions?: readonly Addition[]
}

/**
 * Describes the application code that a process runs. Processes that support only log format 1 do
 * not send this description.
 */
export interface Release {
  /** Source code digests, keyed by state machine version. */
  readonly code: Map<number, Code>
  /** The paths of the fields in the initial state of the newest state machine version. */
  readonly fields: readonly string[]
  /**
   * The paths of all fields that `initial()` has returned in this or earlier application releases.
   * Each new process carries the list forward, so the list survives a rollback. Absent if the
   * process has a pending migration or uses library version 0.3.0.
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

/** A new field in the initial state, as a JSON-encoded path and a value. */
export type Addition = readonly [path: string, value: Packed]

export interface NoOp {
  readonly type: 'no-op'
  /**
   * Resends the description of a member's code, because snapshots in log format 1 do not store the
   * description.
   */
  readonly announces?: readonly [session: LogIndex, release: Release]
}

/**
 * A log entry that switches the cluster to log format 2. The entry includes a description of each
 * member's code, because format 1 snapshots may lack those descriptions. The entry is ignored if
 * the set of sessions changed after it was proposed.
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
 * Marks a member's session as inactive.
 *
 * - `closed`: the member shut down cleanly. The member writes this entry itself.
 * - `departed`: the member has been a stopped learner for `absenceMs`, and no longer blocks new
 *   commands or versions. The leader writes this entry.
 */
export interface Absence {
  readonly type: 'absence'
  readonly session: LogIndex
  readonly absence: 'closed' | 'departed'
}

/** A batch of calls. A retry proposes exactly the same entry again. */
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
 * Checksums of the command results returned to callers, as a flat list of (sequence number,
 * checksum) pairs.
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

/** The digest of the state at log index `changeIndex`, used to verify log replay. */
export interface StateChecksum {
  readonly changeIndex: LogIndex
  readonly digest: string
}

export type Call = readonly [command: string, argument: Packed, idempotencyKey?: string]

/** Advances the replicated clock. */
export interface Tick extends Stamp {
  readonly type: 'tick'
  /** Log index of the previous clock update, from which `elapsedMs` was measured. */
  readonly after: LogIndex
  readonly elapsedMs: number
  /** The last entry that the proposer had applied when it read its clock. */
  readonly seen: LogIndex
}

/** Switches to the next version of the state machine. */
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

/**
 * Asks a member to send a snapshot taken at this log entry. Diverged replicas use the snapshot to
 * repair their state.
 */
interface Transfer {
  readonly type: 'transfer'
  readonly source: NodeId
}

/** A snapshot chunk in a state transfer. */
export interface SnapshotChunk {
  readonly type: 'part'
  /** Log index of the entry that requested the snapshot. */
  readonly transfer: LogIndex
  readonly number: number
  readonly isLast: boolean
  readonly bytes: Uint8Array
}
