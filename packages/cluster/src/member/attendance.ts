import type { LogIndex, NodeId, NodeStatus } from '@coracle/raft-core'
import { type Absence, MAX_ABSENCES } from '../protocol/messages.ts'
import type { History } from '../protocol/roster.ts'
import type { Parts } from './parts.ts'

/** A leader speaks to each member at least this often, in election timeouts. */
export const IDLE_TIMEOUTS = 30

/** The furthest that a member has come, and for how long it has stood there with entries to store. */
interface Mark {
  readonly matchIndex: LogIndex
  readonly sentBytes: number
  readonly stalledMs: number
}

/**
 * What the status of a leader leaves out: whether a member that answers also makes progress, and for
 * how long one was silent before the election. Every member keeps the leader's list of absences.
 */
export class Attendance {
  /** When the leader last found other members absent than before. */
  changedAtMs: number = -Infinity
  readonly #parts: Parts
  #latest: { readonly absences: readonly Absence[]; readonly atMs: number } = {
    absences: [],
    atMs: 0,
  }
  #election = { atMs: 0, absences: new Map<NodeId, number>() }
  #marks = new Map<NodeId, Mark>()

  constructor(parts: Parts) {
    this.#parts = parts
  }

  inherit(absences: readonly Absence[]): void {
    this.#latest = { absences, atMs: this.#parts.settings.environment.now() }
  }

  /** The absences have gone on since the last list, but a long time without a leader does not count. */
  beginTerm(): void {
    const { environment, electionMs } = this.#parts.settings
    const atMs = environment.now()
    const ageMs = Math.min(atMs - this.#latest.atMs, IDLE_TIMEOUTS * electionMs)
    const absences = new Map(this.#latest.absences.map(({ id, ms }) => [id, ms + ageMs]))
    this.#election = { atMs, absences }
    this.#marks.clear()
  }

  /** Counts rounds and not the clock, so that a pause of the leader is not held against others. */
  observe(status: NodeStatus, roundMs: number): void {
    if (status.role !== 'leader') return
    this.#marks = new Map(
      status.peers.map((peer) => {
        const { id, matchIndex, snapshot } = peer
        const mark = this.#findUnpassedMark(id, status)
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
    const stalledMs = this.#findUnpassedMark(id, status)?.stalledMs ?? 0
    return { earlierSilentMs: this.#findEarlierSilentMs(id), stalledMs }
  }

  /** Empty unless the node leads. */
  listAbsences({ peers }: NodeStatus): readonly Absence[] {
    const { electionMs, node } = this.#parts.settings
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
    const { settings, links } = this.#parts
    const hasAnswered = links.silentMs(id) <= settings.environment.now() - this.#election.atMs
    return hasAnswered ? 0 : (this.#election.absences.get(id) ?? 0)
  }

  /** The mark of a member that lacks entries and has not passed it. */
  #findUnpassedMark(id: NodeId, { peers, lastIndex }: NodeStatus): Mark | undefined {
    const mark = this.#marks.get(id)
    const peer = peers.find((each) => each.id === id)
    if (peer === undefined || mark === undefined || peer.matchIndex >= lastIndex) return undefined
    const sentBytes = peer.snapshot?.sentBytes ?? 0
    return peer.matchIndex === mark.matchIndex && sentBytes <= mark.sentBytes ? mark : undefined
  }
}
