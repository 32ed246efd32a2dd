import type { LogIndex, NodeId, NodeStatus } from '@coracle/raft-core'
import { type Absence, MAX_ABSENCES } from '../protocol/messages.ts'
import type { History } from '../protocol/roster.ts'
import type { MemberContext } from './context.ts'

/** Maximum interval between a leader's probes of each member, in election timeouts. */
export const IDLE_TIMEOUTS = 30

/** A member's last observed replication progress, and the time since it last changed. */
interface ProgressSample {
  readonly matchIndex: LogIndex
  readonly sentBytes: number
  readonly stalledMs: number
}

/**
 * Tracks replication stalls and member downtime across terms, which `NodeStatus` does not report.
 * The leader sends the downtimes to the other members, so that a leader change does not reset them.
 */
export class FailureDetector {
  /** The time at which the set of unresponsive members last changed. */
  changedAtMs: number = -Infinity
  readonly #context: MemberContext
  #latest: { readonly absences: readonly Absence[]; readonly atMs: number } = {
    absences: [],
    atMs: 0,
  }
  #election = { atMs: 0, absences: new Map<NodeId, number>() }
  #samples = new Map<NodeId, ProgressSample>()

  constructor(context: MemberContext) {
    this.#context = context
  }

  inherit(absences: readonly Absence[]): void {
    this.#latest = { absences, atMs: this.#context.settings.environment.now() }
  }

  /**
   * Initialises each member's downtime from the previous leader's last report, plus the time
   * elapsed since. The elapsed time is capped, so that a cluster-wide outage does not count as
   * member downtime.
   */
  beginTerm(): void {
    const { environment, electionMs } = this.#context.settings
    const atMs = environment.now()
    const ageMs = Math.min(atMs - this.#latest.atMs, IDLE_TIMEOUTS * electionMs)
    const absences = new Map(this.#latest.absences.map(({ id, ms }) => [id, ms + ageMs]))
    this.#election = { atMs, absences }
    this.#samples.clear()
  }

  /**
   * Updates each follower's replication stall time and downtime. Stall time advances by `roundMs`
   * rather than by elapsed time, so that a pause of the leader process is not mistaken for a
   * follower stall.
   */
  observe(status: NodeStatus, roundMs: number): void {
    if (status.role !== 'leader') return
    this.#samples = new Map(
      status.peers.map((peer) => {
        const { id, matchIndex, snapshot } = peer
        const mark = this.#findStalledSample(id, status)
        return [
          id,
          mark === undefined
            ? { matchIndex, sentBytes: snapshot?.sentBytes ?? 0, stalledMs: 0 }
            : { ...mark, stalledMs: mark.stalledMs + roundMs },
        ]
      }),
    )
    const absences = this.listAbsences(status)
    const known = new Set(this.#latest.absences.map(({ id }) => id))
    const isSame = absences.length === known.size && absences.every(({ id }) => known.has(id))
    this.inherit(absences)
    if (!isSame) this.changedAtMs = this.#latest.atMs
  }

  findHistory(id: NodeId, status: NodeStatus): History {
    const stalledMs = this.#findStalledSample(id, status)?.stalledMs ?? 0
    return { earlierSilentMs: this.#findEarlierSilentMs(id), stalledMs }
  }

  /** Lists unresponsive members and their downtime. Empty unless this node is the leader. */
  listAbsences({ peers }: NodeStatus): readonly Absence[] {
    const { electionMs, node } = this.#context.settings
    return peers
      .map(({ id, silentTicks }) => ({
        id,
        ms: Math.round(silentTicks * node.tickMs + this.#findEarlierSilentMs(id)),
      }))
      .filter(({ ms }) => ms >= electionMs)
      .sort((a, b) => b.ms - a.ms)
      .slice(0, MAX_ABSENCES)
  }

  #findEarlierSilentMs(id: NodeId): number {
    const { settings, links } = this.#context
    const hasAnswered = links.silentMs(id) <= settings.environment.now() - this.#election.atMs
    return hasAnswered ? 0 : (this.#election.absences.get(id) ?? 0)
  }

  /**
   * Returns the member's previous progress sample if replication has stalled. Returns undefined if
   * the member is up to date or has made progress.
   */
  #findStalledSample(id: NodeId, { peers, lastIndex }: NodeStatus): ProgressSample | undefined {
    const mark = this.#samples.get(id)
    const peer = peers.find((each) => each.id === id)
    if (peer === undefined || mark === undefined || peer.matchIndex >= lastIndex) return undefined
    const sentBytes = peer.snapshot?.sentBytes ?? 0
    return peer.matchIndex === mark.matchIndex && sentBytes <= mark.sentBytes ? mark : undefined
  }
}
