/**
 * Admission control: a node accepts no further commands while its log is too far ahead of what it has
 * applied. A leader holds proposals back, and a follower ignores AppendEntries. All other messages and
 * entries continue, so a backlog causes no election. There are two limits:
 *
 * - The size of the committed entries that wait for the state machine. The log cannot be compacted beyond
 *   them, so this limit protects the disk.
 * - The number of entries that the node applies in a third of the request timeout. With a longer backlog,
 *   every new command would time out, and still have to be applied.
 *
 * The pace is measured in rounds, as in catch-up.ts. A round ends when the node has applied all entries that
 * it had when the round began.
 */
import type { AppendEntries } from '../messages.ts'
import type { RaftState, Round } from './state.ts'

const TARGET_TIMEOUTS = 1 / 3
/**
 * A shorter round, as a share of the target, counts only the time in the state machine. The rest is the latency
 * of the disk and the network, which says nothing about how many entries they could handle.
 */
const SHORT_ROUND = 1 / 4
const MIN_ENTRIES = 32
/** The leader's own proposals leave part of each limit to those that its followers forward. */
const OWN_SHARE = 3 / 4
/**
 * Limits the entries that wait for a leader's next write. A larger write is no faster, can take an election
 * timeout, and defeats LevelDB's flow control, which counts files.
 */
const MAX_WRITE_BYTES = 16 << 20
/** Allows for a round that takes longer than the previous one. */
const DELAY_MARGIN = 1.5

/** When a batch of entries was applied, and how long the state machine took. */
export interface ApplyTiming {
  readonly endMs: number
  readonly applyMs: number
}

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

/** Whether the committed entries that wait for the state machine exceed this share of their size limit. */
export function isLogFull(raft: RaftState, share = 1): boolean {
  const { log, appliedIndex, commitIndex, options } = raft
  const { maxUnappliedBytes = Infinity } = options
  return log.estimateBytes(appliedIndex + 1, commitIndex + 1) > share * maxUnappliedBytes
}

/**
 * Whether a follower must ignore the message. It does not reply either, so the leader stops sending once its
 * window is full. The leader's next probe after that restarts the replication (see replicate.ts).
 *
 * Only committed entries count, because the follower can apply them without the leader's help. It resumes at
 * half of the limits, since the leader then has to resend its whole window.
 */
export function ignoresAppend(raft: RaftState, { entries }: AppendEntries): boolean {
  const { backlog } = raft
  const share = backlog.isIgnoringAppends ? 1 / 2 : 1
  backlog.isIgnoringAppends = isLogFull(raft, share) || isFollowerLate(raft, share)
  if (!backlog.isIgnoringAppends) return false
  backlog.ticksSinceLimit = 0
  return entries.every(({ type }) => type === 'command')
}

function isFollowerLate(raft: RaftState, share: number): boolean {
  const { log, appliedIndex, commitIndex, options, backlog } = raft
  // While a snapshot is loading, the pace is unknown, and the leader may not keep the entries for long.
  if (appliedIndex < log.compacted.index) return false
  const limit = Math.max(entryLimit(raft), options.maxPromotionLag)
  if (commitIndex - appliedIndex <= share * limit) return false
  // A pace that was measured under a light load is too low, so it takes a late round to confirm it.
  return backlog.isIgnoringAppends || isBacklogged(raft) || isLate(raft)
}

/** Whether the node has held back commands within the last request timeout. */
export function isBacklogged({ backlog, options }: RaftState): boolean {
  return backlog.ticksSinceLimit < (options.requestTimeoutTicks ?? 0)
}

/**
 * Returns the time that a queued proposal must have left, in ticks. Under overload, each would otherwise be
 * admitted just too late to succeed.
 */
export function neededTicks({ backlog, options }: RaftState): number {
  const { requestTimeoutTicks = 0, tickMs } = options
  return Math.floor(
    Math.min((DELAY_MARGIN * backlog.lastRoundMs) / tickMs, requestTimeoutTicks / 2),
  )
}

/** Starts a round if there are entries to apply. A round that spans an election says nothing about the pace. */
export function startRound(raft: RaftState): void {
  const { backlog, log, appliedIndex, term } = raft
  if (backlog.round?.term === term) return
  backlog.round =
    log.lastIndex > appliedIndex && raft.leader !== null
      ? { term, from: appliedIndex, to: log.lastIndex, startMs: raft.now, applyMs: 0 }
      : null
}

/** Records applied entries. Without a timing, as after a snapshot, the round is abandoned. */
export function noteApplied(raft: RaftState, timing: ApplyTiming | undefined): void {
  const { backlog } = raft
  const { round } = backlog
  if (round === null) return
  if (timing !== undefined) {
    round.applyMs += timing.applyMs
    if (raft.appliedIndex < Math.min(round.to, raft.log.lastIndex)) return
    measure(raft, round, timing.endMs)
  }
  backlog.round = null
}

/** A leader does not wait for the end of a late round, because its state machine may hang. */
export function tickBacklog(raft: RaftState): void {
  const { backlog } = raft
  backlog.ticksSinceLimit += 1
  if (raft.role === 'leader' && backlog.round !== null && isLate(raft))
    measure(raft, backlog.round, raft.now)
}

/** Blends a round into the pace. A round that takes the target time or longer replaces it. */
function measure(raft: RaftState, round: Round, endMs: number): void {
  const { backlog } = raft
  const roundMs = endMs - round.startMs
  const weight = roundMs / targetMs(raft)
  const kept = Math.max(0, 1 - weight)
  const scale = 1 / Math.max(1, weight)
  const busyMs = weight < SHORT_ROUND ? round.applyMs : roundMs
  backlog.recentEntries = kept * backlog.recentEntries + scale * (raft.appliedIndex - round.from)
  backlog.recentMs = kept * backlog.recentMs + scale * busyMs
  backlog.lastRoundMs = roundMs
}

function entryLimit(raft: RaftState): number {
  const { recentEntries, recentMs } = raft.backlog
  if (recentMs <= 0) return Infinity
  return Math.max(MIN_ENTRIES, (recentEntries * targetMs(raft)) / recentMs)
}

function isLate(raft: RaftState): boolean {
  const { round } = raft.backlog
  return round !== null && raft.now - round.startMs >= targetMs(raft)
}

function targetMs({ options: { requestTimeoutTicks = Infinity, tickMs } }: RaftState): number {
  return TARGET_TIMEOUTS * requestTimeoutTicks * tickMs
}
