/** The options of a node with their defaults, units and ranges. */
import { checkObject } from './checks.ts'

/**
 * Options of the protocol. All nodes of a cluster should have the same, but the protocol is safe if
 * they differ.
 */
export interface ProtocolOptions {
  /**
   * The minimum election timeout: a follower that hears from no leader for a random time of one to
   * two times this campaigns (§5.2). Default 10.
   */
  readonly electionTicks: number
  /** The heartbeat interval. Less than `electionTicks`. Default 1. */
  readonly heartbeatTicks: number
  /**
   * Hold a pre-vote before each election, so that a node that was partitioned does not disrupt the
   * cluster (thesis 9.6). Default true.
   */
  readonly preVote: boolean
  /**
   * The part of the first election timeout that counts as elapsed when a node starts, so that a
   * restarted cluster elects a leader sooner. Above 0, the node also campaigns as soon as its transport
   * reaches another voter, until it learns of a leader or an election. Less than `electionTicks`; needs
   * `preVote`, which keeps the node from disrupting a cluster that has a leader. Default 0.
   */
  readonly initialElectionTickAdvance?: number
  /**
   * CheckQuorum: a leader without replies from a majority for `electionTicks` steps down, and nodes
   * that hear from a leader refuse to vote (thesis 4.2.3, 6.2). Default true.
   */
  readonly checkQuorum: boolean
  /**
   * How a leader confirms its leadership for a linearizable read. `quorum`: by a round of
   * heartbeats (thesis 6.4). `lease`: by a leader lease that a majority has granted with its
   * heartbeat replies (thesis 6.4.1); this is correct only if clocks drift less than
   * `maxClockDrift`, and needs `preVote` and `checkQuorum`. Followers with a shorter election
   * timeout than the leader, or without leases, do not count for the lease. Default `quorum`.
   */
  readonly reads: 'quorum' | 'lease'
  /**
   * With leases: the fraction by which one node's clock may run faster than another's. A lease is
   * shorter than an election timeout by this fraction. From 0 to less than 1. Default 0.2.
   */
  readonly maxClockDrift: number
  /**
   * The length of a tick in milliseconds. The protocol counts ticks; it needs their length only for
   * leases and to detect pauses of the process. Default 100.
   */
  readonly tickMs: number
  /** The largest command, in bytes. Default 2 MiB. */
  readonly maxCommandBytes: number
  /**
   * The maximum size of the entries in one AppendEntries message, in bytes; one entry always fits.
   * Default 1 MiB.
   */
  readonly maxMessageBytes: number
  /**
   * Flow control: the maximum number of AppendEntries messages in flight to one follower. Default
   * 64.
   */
  readonly maxInflightMessages: number
  /**
   * Flow control: the maximum size of entries in flight to one follower, in bytes. Default 8 MiB.
   */
  readonly maxInflightBytes: number
  /**
   * Batching: while messages are in flight to a follower, the next one waits, at most for a tick,
   * until it has a minimum size, which grows with the number of messages in flight up to this.
   * Default 16 KiB.
   */
  readonly minBatchBytes: number
  /**
   * Backpressure: the maximum size of entries that are not yet committed, or not yet durable on the
   * leader, in bytes; further proposals are rejected. One proposal always fits. Default 64 MiB.
   */
  readonly maxUncommittedBytes: number
  /**
   * The size of the durable and committed entries kept in memory, in bytes, so that followers and
   * state machines that keep up need no read from the storage. Default 16 MiB.
   */
  readonly maxWindowBytes: number
  /**
   * The maximum number of linearizable reads that wait for a round of heartbeats; more are
   * rejected. Default 65536.
   */
  readonly maxPendingReads: number
  /**
   * The maximum number of entries by which a learner may lag behind the leader when it is promoted.
   * Default 1000.
   */
  readonly maxPromotionLag: number
  /**
   * How much this node is preferred as the leader, from 0 to 255. Unlike the other options, it is
   * meant to differ between nodes. A leader hands over to a voter with a higher priority, after that
   * has followed it for five election timeouts. A node of priority 0 campaigns last, and hands over
   * after one. Default 1.
   */
  readonly leaderPriority?: number
}

export const DEFAULT_PRIORITY = 1
/** A priority is one byte of a message. */
const MAX_PRIORITY = 255

/** Options of a node: the protocol's, and those of its run loop. */
export interface NodeOptions extends ProtocolOptions {
  /**
   * The request timeout of proposals, reads and membership changes. The error code says whether the
   * request may have taken effect. Default 70.
   */
  readonly requestTimeoutTicks: number
  /**
   * The maximum number of proposals that wait for a leader or for their outcome; more are rejected.
   * Default 100000.
   */
  readonly maxPendingProposals: number
  /**
   * The maximum size of commands that wait for a leader or for its reply, in bytes; more are
   * rejected. One always fits. As much again of appended commands is kept, to propose them anew if
   * a change of leader loses them. Default 256 MiB.
   */
  readonly maxPendingProposalBytes: number
  /**
   * The maximum number of leadership transfers, membership changes and snapshots in progress; more
   * are rejected. Default 1000.
   */
  readonly maxPendingOperations: number
  /**
   * The maximum number of received messages that wait for a turn of the run loop; more are dropped,
   * as a network may do. Default 65536.
   */
  readonly maxPendingMessages: number
  /**
   * The maximum size of entries applied in one call of the state machine, in bytes. Default 1 MiB.
   */
  readonly maxApplyBytes: number
  /**
   * Take a snapshot when this many bytes have been applied since the last one, and at least as many as
   * that one has: writing snapshots then costs no more than writing the log. For a durable state
   * machine, at least twice as many as the last one wrote. Default 16 MiB.
   */
  readonly snapshotBytes: number
  /**
   * Take a snapshot after this many applied entries, too, whatever its size; 0 for by size alone.
   * Default 0.
   */
  readonly snapshotEntries: number
  /**
   * Take a snapshot when the last one, or the start, is this long ago and anything was applied since,
   * in milliseconds; 0 for never. Default an hour.
   */
  readonly snapshotAgeMs: number
  /**
   * The received part of an interrupted snapshot transfer is kept for this many ticks, so that the
   * leader can resume the transfer. Default 600.
   */
  readonly partialSnapshotTicks: number
  /**
   * The number of entries kept in the log before a snapshot, for followers that lag a little.
   * Default 5000.
   */
  readonly keepEntries: number
  /**
   * The maximum size of these entries, in bytes of data; entries applied before the node started
   * are not counted. Default 256 MiB.
   */
  readonly keepBytes: number
}

const DEFAULTS: NodeOptions = {
  electionTicks: 10,
  heartbeatTicks: 1,
  preVote: true,
  initialElectionTickAdvance: 0,
  checkQuorum: true,
  reads: 'quorum',
  maxClockDrift: 0.2,
  tickMs: 100,
  maxCommandBytes: 2 << 20,
  maxMessageBytes: 1 << 20,
  maxInflightMessages: 64,
  maxInflightBytes: 8 << 20,
  minBatchBytes: 16 << 10,
  maxUncommittedBytes: 64 << 20,
  maxWindowBytes: 16 << 20,
  maxPendingReads: 65_536,
  maxPromotionLag: 1_000,
  leaderPriority: DEFAULT_PRIORITY,
  requestTimeoutTicks: 70,
  maxPendingProposals: 100_000,
  maxPendingProposalBytes: 256 << 20,
  maxPendingOperations: 1_000,
  maxPendingMessages: 65_536,
  maxApplyBytes: 1 << 20,
  snapshotBytes: 16 << 20,
  snapshotEntries: 0,
  snapshotAgeMs: 3_600_000,
  partialSnapshotTicks: 600,
  keepEntries: 5_000,
  keepBytes: 256 << 20,
}

type Name = keyof NodeOptions
type Value = NodeOptions[Name]

const BOOLEANS: readonly Name[] = ['preVote', 'checkQuorum']
const MAY_BE_ZERO: readonly Name[] = [
  'initialElectionTickAdvance',
  'snapshotEntries',
  'snapshotAgeMs',
  'minBatchBytes',
  'maxWindowBytes',
  'maxPromotionLag',
  'leaderPriority',
  'keepEntries',
  'keepBytes',
]
/** The nodes of a cluster rely on these options of each other while they run. */
const FIXED = ['preVote', 'checkQuorum', 'reads'] as const
/** A lease is valid only if these do not change on any node after it was granted. */
const FIXED_BY_LEASES = ['electionTicks', 'tickMs', 'maxClockDrift'] as const

/** The options that may change while a node runs. */
export type LiveOptions = Omit<NodeOptions, (typeof FIXED)[number]>

/**
 * Adds the defaults and validates every value. Throws a RangeError that names the invalid option.
 */
export function resolveOptions(options: Partial<NodeOptions>): NodeOptions {
  checkObject('options', options)
  const resolved = complete(options, DEFAULTS)
  const { initialElectionTickAdvance: advance = 0, electionTicks, preVote } = resolved
  if (advance > 0 && (advance >= electionTicks || !preVote))
    throw new RangeError(
      'initialElectionTickAdvance must be less than electionTicks, and needs preVote',
    )
  return resolved
}

/**
 * Applies changes and validates the result like the options at the start. Throws a RangeError that
 * names the option if it is invalid or cannot change while a node runs.
 */
export function changeOptions(current: NodeOptions, changes: Partial<LiveOptions>): NodeOptions {
  const unknown = Object.keys(changes).find((name) => !(name in DEFAULTS))
  if (unknown !== undefined) throw new RangeError(`unknown option ${unknown}`)
  const next = complete(changes, current)
  const fixed: readonly Name[] = current.reads === 'lease' ? [...FIXED, ...FIXED_BY_LEASES] : FIXED
  for (const name of fixed)
    if (next[name] !== current[name])
      throw new RangeError(`${name} cannot change from ${current[name]} while the node runs`)
  return next
}

function complete(options: Partial<NodeOptions>, base: NodeOptions): NodeOptions {
  const resolved: Partial<Record<Name, Value>> = { ...base }
  for (const name of Object.keys(DEFAULTS) as Name[]) {
    const value = options[name]
    if (value !== undefined) resolved[name] = value
  }
  for (const [name, value] of Object.entries(resolved) as [Name, Value][]) check(name, value)
  const { heartbeatTicks, electionTicks, reads, preVote, checkQuorum } = resolved as NodeOptions
  if (heartbeatTicks >= electionTicks)
    throw new RangeError('heartbeatTicks must be less than electionTicks')

  // Without them a node that hears from the leader could still vote for another.
  if (reads === 'lease' && !(preVote && checkQuorum))
    throw new RangeError("reads: 'lease' needs preVote and checkQuorum")
  return resolved as NodeOptions
}

function check(name: Name, value: Value): void {
  if (BOOLEANS.includes(name)) {
    if (typeof value !== 'boolean') throw new RangeError(`${name} must be true or false`)
  } else if (name === 'reads') {
    if (value !== 'quorum' && value !== 'lease')
      throw new RangeError(`reads must be 'quorum' or 'lease', not ${String(value)}`)
  } else if (name === 'maxClockDrift') {
    if (!(typeof value === 'number' && value >= 0 && value < 1))
      throw new RangeError(`maxClockDrift must be from 0 to less than 1, not ${value}`)
  } else {
    const least = MAY_BE_ZERO.includes(name) ? 0 : 1
    const given = typeof value === 'number' ? value : typeof value
    if (!Number.isSafeInteger(value) || (value as number) < least)
      throw new RangeError(`${name} must be a whole number of at least ${least}, not ${given}`)
    if (name === 'leaderPriority' && (value as number) > MAX_PRIORITY)
      throw new RangeError(`leaderPriority must be at most ${MAX_PRIORITY}, not ${given}`)
  }
}
