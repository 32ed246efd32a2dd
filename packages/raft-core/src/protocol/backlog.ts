/**
 * Admission control: a node accepts no further commands while its log is too far ahead of what it has
 * applied. A leader holds proposals back, and a follower ignores AppendEntries. All other messages and
 * entries continue, so a backlog causes no election. There are two limits:
 *
 * - The size of the committed entries that wait for the state machine. The log cannot be compacted beyond
 *   them, so this limit protects the disk.
 * - The number of entries that the node applies in a third of the request timeout (see apply-pace.ts). With a longer backlog,
 *   every new command would time out, and still have to be applied.
 */
import type { AppendEntries } from '../messages.ts'
import type { LogIndex } from '../types.ts'
import { entryLimit, targetMs } from './apply-pace.ts'
import { electionMs, type RaftState } from './state.ts'

/** A follower's limit is this much higher than a leader's, which it must not reach if it is just as fast. */
const MAX_LAG = 5 / 3
/** The size limit for a follower that has loaded a snapshot, as a multiple of the usual one. */
const RESTORE_LIMIT_FACTOR = 8
/** The leader's own proposals leave part of each limit to those that its followers forward. */
const OWN_SHARE = 3 / 4
/**
 * Limits the entries that wait for a leader's next write. A larger write is no faster, can take an election
 * timeout, and defeats LevelDB's flow control, which counts files.
 */
const MAX_WRITE_BYTES = 16 << 20
/** Allows for a round that takes longer than the previous one. */
const DELAY_MARGIN = 1.5

/**
 * Returns how many of `count` commands the leader may append now. `ownEntries` is the number of unapplied
 * proposals of this node, and is omitted for forwarded ones. Urgent commands are subject only to `isLogFull`.
 */
export function admitCommands(raft: RaftState, count: number, ownEntries?: number): number {
  if (freeWriteBytes(raft, ownEntries === undefined ? 1 : OWN_SHARE) <= 0) return 0
  const limit = entryLimit(raft)
  let free = isLogFull(raft) ? 0 : limit - (raft.log.lastIndex - raft.appliedIndex)
  if (ownEntries !== undefined && raft.peers.length > 0)
    free = Math.min(free, OWN_SHARE * limit - ownEntries)
  if (free >= count) return count
  raft.backlog.ticksSinceLimit = 0
  return Math.max(0, Math.floor(free))
}

/** Returns the size of the commands that may still join the leader's next write. */
export function freeWriteBytes({ log }: RaftState, share: number = OWN_SHARE): number {
  return share * MAX_WRITE_BYTES - log.bytesBetween(log.unsavedFrom, log.lastIndex + 1)
}

/** Whether the committed entries after `index` exceed this share of the backlog's size limit. */
export function isLogFull(
  raft: RaftState,
  share = 1,
  index: LogIndex = raft.appliedIndex,
): boolean {
  const { log, commitIndex, options } = raft
  const { maxUnappliedBytes = Infinity } = options
  return log.estimateBytes(index + 1, commitIndex + 1) > share * maxUnappliedBytes
}

/**
 * Whether a follower must ignore the message. It does not reply either, so the leader stops sending once its
 * window is full. The leader's next probe after that restarts the replication (see replicate.ts).
 *
 * That resends the whole window, so the follower first drains half of its backlog, or as much as it can in an
 * election timeout. Waiting longer would make writes time out if the quorum needs this follower.
 */
export function ignoresAppend(raft: RaftState, message: AppendEntries): boolean {
  const { backlog, now } = raft
  const isDraining = now - (backlog.fullSinceMs ?? -Infinity) < electionMs(raft)
  if (!isFollowerFull(raft, isDraining ? 1 / 2 : 1)) {
    backlog.fullSinceMs = null
    return false
  }
  backlog.fullSinceMs ??= now
  backlog.ticksSinceLimit = 0
  return !isRequired(raft, message)
}

/**
 * Only committed entries count, because the follower can apply them without the leader's help. Those that arrive
 * while it loads a snapshot are exempt until it has caught up. The leader may not keep them for long, and would
 * have to send one snapshot after another.
 */
function isFollowerFull(raft: RaftState, share: number): boolean {
  const { log, appliedIndex, commitIndex, backlog } = raft
  const unapplied = commitIndex - appliedIndex
  const isLoading = appliedIndex < log.compacted.index
  backlog.restoreAllowance = isLoading ? unapplied : Math.min(backlog.restoreAllowance, unapplied)
  if (backlog.restoreAllowance > 0 && isLogFull(raft, RESTORE_LIMIT_FACTOR)) return true
  if (isLogFull(raft, share, appliedIndex + backlog.restoreAllowance)) return true
  return unapplied - backlog.restoreAllowance > share * MAX_LAG * entryLimit(raft)
}

/**
 * Whether the leader has yet to commit an entry that is not a command, such as its first entry or a membership
 * change. It may need this follower for that, which must then accept all earlier commands too.
 */
function isRequired(
  { backlog }: RaftState,
  { term, entries, commitIndex }: AppendEntries,
): boolean {
  const { index = 0 } = entries.findLast(({ type }) => type !== 'command') ?? {}
  if (term > backlog.required.term || index > backlog.required.index)
    backlog.required = { term, index }
  return commitIndex < backlog.required.index
}

/**
 * Returns the time that a queued proposal must have left, in ticks. Under overload, each would otherwise be
 * admitted just too late to succeed.
 */
export function neededTicks(raft: RaftState): number {
  const { backlog, log, appliedIndex, options } = raft
  // A follower's proposal also waits for what the follower lags behind the leader.
  const lag = raft.role === 'leader' ? 0 : (log.lastIndex - appliedIndex) / entryLimit(raft)
  const targets = Math.max(
    Math.min(backlog.lastRoundMs / targetMs(raft), 1),
    Math.min(lag, MAX_LAG),
  )
  return Math.floor((DELAY_MARGIN * targets * targetMs(raft)) / options.tickMs)
}
