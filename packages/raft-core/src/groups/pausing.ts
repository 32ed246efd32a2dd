/**
 * Stops the timers of an idle group. Only timers stop: a paused node still handles every message and
 * request, so pausing cannot affect safety. Three rules preserve liveness:
 *
 * 1. An idle leader asks its reachable followers to pause. It pauses once all of them have agreed, and
 *    are a quorum with it. A follower agrees only if it is idle at the same term and index.
 * 2. A member that is no longer idle, or that stops, wakes everyone with whom it has an agreement.
 * 3. A member also wakes if it cannot rely on rule 2, because the other process is lost, has restarted,
 *    or has sent a `wake` that did not arrive. A leader wakes when a missing follower returns.
 */
import { Reader, Writer } from '../codec/bytes.ts'
import type { ActivityListener, GroupMember } from '../contracts/group-context.ts'
import type { Message } from '../messages.ts'
import { quorumValue } from '../protocol/quorum.ts'
import type { NodeId } from '../types.ts'
import type { Route } from './links.ts'
import type { Pacer } from './pacer.ts'
import { Kind } from './records.ts'

interface Agreement {
  isConfirmed: boolean
  /** The counters of the link's monitor when the agreement was made. */
  readonly losses: number
  readonly restarts: number
}

interface Dependencies {
  readonly name: string
  readonly member: GroupMember
  readonly pacer: Pacer
  readonly routeTo: (id: NodeId) => Route | undefined
  readonly send: (route: Route, kind: Kind, body?: Uint8Array) => void
}

export class Pausing implements ActivityListener {
  isPaused = false
  readonly #parts: Dependencies
  /** On a leader, the followers that it has asked. On a paused follower, its leader. */
  readonly #agreements = new Map<Route, Agreement>()
  #idleTicks = 0
  /** The term and the last index that the node had when it became idle. */
  #idleAt = { term: 0, index: 0 }

  constructor(parts: Dependencies) {
    this.#parts = parts
  }

  afterIteration(hasTicked: boolean, hasWorked: boolean): void {
    if (this.#idleTicks > 0 && (hasWorked || !this.#isStillIdle())) return this.wake()
    const { member } = this.#parts
    if (!hasTicked || this.isPaused || !member.isIdle()) return
    const { id, leader, term, lastIndex } = member.raft
    if (this.#idleTicks++ === 0) this.#idleAt = { term, index: lastIndex }
    if (leader === id && this.#idleTicks >= member.options.electionTicks) this.#askFollowers()
  }

  /** Called before the node receives a message. */
  noteMessage({ type, from }: Message): void {
    if (this.#agreements.size === 0 && !this.isPaused) return
    // The leader keeps sending heartbeats until the last follower has agreed.
    if (type === 'heartbeat' || type === 'heartbeat-reply') return
    // A follower that cannot reach a healthy leader must not keep the group awake.
    const { id, leader } = this.#parts.member.raft
    if (type === 'pre-vote' && leader !== id && leader !== from && !this.#mustWake()) return
    this.wake()
  }

  handleRecord(route: Route, kind: number, body: Uint8Array): void {
    if (kind === Kind.wake) {
      if (this.#agreements.delete(route)) this.wake()
      return
    }
    const reader = new Reader(body)
    const [term, index] = [reader.u64(), reader.u64()]
    const isSame = this.#idleTicks > 0 && term === this.#idleAt.term && index === this.#idleAt.index
    if (!isSame || !this.#isStillIdle()) return
    const agreement = this.#agreements.get(route)
    if (kind === Kind.paused && agreement !== undefined) agreement.isConfirmed = true
    if (kind !== Kind.pause || route.id !== this.#parts.member.raft.leader) return
    this.#propose(route, Kind.paused)
    this.#pause()
  }

  /** Applies rule 3 after a change of one of the links. */
  checkLinks(): void {
    if (!this.#mustWake()) return
    const { name, pacer, member } = this.#parts
    pacer.add(name, () => this.wake(), member.raft.leader !== member.raft.id)
  }

  wake(): void {
    const { name, pacer, member, send } = this.#parts
    this.#idleTicks = 0
    if (this.isPaused) {
      pacer.cancel(name)
      member.startTimers()
    }
    this.isPaused = false
    for (const [route, { restarts }] of this.#agreements) {
      const { monitor } = route.link
      monitor.wakesSent += 1
      send(route, Kind.wake)
      // The follower has missed an election timeout's worth of heartbeats already.
      if (this.#isLost(route) || monitor.restarts !== restarts) route.handlers.onDown?.(route.id)
    }
    this.#agreements.clear()
  }

  #isStillIdle(): boolean {
    const { member } = this.#parts
    const { term, index } = this.#idleAt
    return member.raft.term === term && member.raft.lastIndex === index && member.isIdle()
  }

  #askFollowers(): void {
    const { member, routeTo } = this.#parts
    const { peers, lastIndex } = member.raft
    const reachable: Route[] = []
    for (const { id, matchIndex } of peers) {
      const route = routeTo(id)
      if (route === undefined || route.link.monitor.kind === 'old') return
      if (this.#isLost(route)) continue
      if (matchIndex < lastIndex) return
      reachable.push(route)
    }
    const undecided = reachable.filter((route) => !this.#agreements.get(route)?.isConfirmed)
    for (const route of undecided) this.#propose(route, Kind.pause)
    if (undecided.length > 0) return
    if (this.#hasFailedAgreement()) this.wake()
    else this.#pause()
  }

  #propose(route: Route, kind: Kind): void {
    const { losses, restarts } = route.link.monitor
    this.#agreements.set(route, { isConfirmed: kind === Kind.paused, losses, restarts })
    const writer = new Writer()
    writer.u64(this.#idleAt.term)
    writer.u64(this.#idleAt.index)
    this.#parts.send(route, kind, writer.finish())
  }

  #pause(): void {
    if (this.isPaused) return
    const { name, pacer, member } = this.#parts
    this.isPaused = true
    member.stopTimers()
    pacer.release(name)
  }

  #mustWake(): boolean {
    return this.isPaused && this.#hasFailedAgreement()
  }

  #hasFailedAgreement(): boolean {
    const { member, routeTo } = this.#parts
    const { id, leader, membership, peers } = member.raft
    for (const [route, { losses }] of this.#agreements)
      if (route.link.monitor.losses !== losses || (leader !== id && this.#isLost(route)))
        return true
    if (leader !== id) return false
    const reachable = peers
      .flatMap((peer) => routeTo(peer.id) ?? [])
      .filter((to) => !this.#isLost(to))
    if (reachable.some((route) => this.#agreements.get(route)?.isConfirmed !== true)) return true
    const isPresent = (voter: NodeId): boolean =>
      voter === id || reachable.some((to) => to.id === voter)
    return quorumValue(membership, (voter) => Number(isPresent(voter))) === 0
  }

  #isLost({ link }: Route): boolean {
    const { electionTicks, tickMs } = this.#parts.member.options
    return link.monitor.isLost(electionTicks * tickMs)
  }
}
