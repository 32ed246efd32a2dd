/**
 * Measures how many entries a node applies in a third of the request timeout, which limits its backlog (see
 * backlog.ts). As in catch-up.ts, a round ends when the node has applied all entries that it had when the round
 * began.
 */
import { isBacklogged, type RaftState, type Round } from './state.ts'

const TARGET_TIMEOUTS = 1 / 3
const MIN_ENTRIES = 32
/** How much a round with at most `MIN_ENTRIES` can raise the latency, as a share of the target. */
const LATENCY_RISE = 1 / 16

/** When a batch of entries was applied, and how long the state machine took. */
export interface ApplyTiming {
  readonly endMs: number
  readonly applyMs: number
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
    // After an election, a call of `apply` may have begun before the round.
    round.applyMs = Math.min(round.applyMs + timing.applyMs, timing.endMs - round.startMs)
    if (raft.appliedIndex < Math.min(round.to, raft.log.lastIndex)) return
    backlog.lastRoundMs = timing.endMs - round.startMs
    noteLatency(raft, round, timing.endMs)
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

/**
 * Blends a round into the pace. A round that takes the target time or longer replaces it.
 *
 * Normally only the time in the state machine counts, because the latency of the disk and the network says
 * nothing about how many entries they could handle. After a leader's late round, any delay beyond that latency counts
 * while the backlog lasts, so that the limit also follows a busy machine or a slow quorum.
 */
function measure(raft: RaftState, round: Round, endMs: number): void {
  const { backlog } = raft
  const roundMs = endMs - round.startMs
  const weight = roundMs / targetMs(raft)
  const kept = Math.max(0, 1 - weight)
  const scale = 1 / Math.max(1, weight)
  const delayMs = roundMs - (backlog.latencyMs ?? 0)
  const isDelayed = delayMs >= targetMs(raft) || (backlog.isCongested && isBacklogged(raft))
  backlog.isCongested = isDelayed && raft.role === 'leader'
  const busyMs = backlog.isCongested ? Math.max(round.applyMs, delayMs) : round.applyMs
  backlog.recentEntries = kept * backlog.recentEntries + scale * (raft.appliedIndex - round.from)
  backlog.recentMs = kept * backlog.recentMs + scale * busyMs
}

/** Keeps the lowest value, and lets it rise only slowly, because a round may just have met a stall. */
function noteLatency(raft: RaftState, round: Round, endMs: number): void {
  const { backlog } = raft
  const riseMs = round.to - round.from <= MIN_ENTRIES ? LATENCY_RISE * targetMs(raft) : 0
  const maxMs = (backlog.latencyMs ?? Infinity) + riseMs
  backlog.latencyMs = Math.min(endMs - round.startMs - round.applyMs, maxMs)
}

/** The number of entries that the node applies in the target time. */
export function entryLimit(raft: RaftState): number {
  const { recentEntries, recentMs } = raft.backlog
  if (recentMs <= 0) return Infinity
  return Math.max(MIN_ENTRIES, (recentEntries * targetMs(raft)) / recentMs)
}

function isLate(raft: RaftState): boolean {
  const { round, latencyMs } = raft.backlog
  return round !== null && raft.now - round.startMs - (latencyMs ?? 0) >= targetMs(raft)
}

/** The time in which a leader should apply its backlog. */
export function targetMs({
  options: { requestTimeoutTicks = Infinity, tickMs },
}: RaftState): number {
  return TARGET_TIMEOUTS * requestTimeoutTicks * tickMs
}
