import type { Membership, MembershipChange, NodeId } from '@coracle/raft-core'
import type { Cluster } from '../cluster/cluster.ts'
import type { Random } from '../environment/random.ts'
import { didNotHappen } from '../observers/observer.ts'
import type { Plan } from '../plan.ts'
import type { Fault } from '../environment/faults.ts'

interface PlannedChange {
  readonly fault: Fault
  readonly changes: readonly MembershipChange[]
  /** The new nodes added by this change. */
  readonly newcomers: readonly NodeId[]
  /** A second change, which promotes the new nodes once they have caught up. */
  readonly promotion?: readonly MembershipChange[]
  /** The member to remove once the new node has caught up. */
  readonly replaced?: NodeId
}

/** How often a promotion is requested before it is abandoned. The attempts are a tick apart. */
const PROMOTION_ATTEMPTS = 20

/**
 * Requests membership changes: adds, promotes, demotes, removes and replaces members, one or several at
 * once, and sometimes requests an invalid change. A removed node is never added again.
 */
export class MembershipChanger {
  readonly #cluster: Cluster
  readonly #plan: Plan
  readonly #random: Random
  #isOver = false

  constructor(cluster: Cluster, plan: Plan, random: Random) {
    this.#cluster = cluster
    this.#plan = plan
    this.#random = random
  }

  /** Prevents late responses from starting or stopping nodes after fault injection ends. */
  stop(): void {
    this.#isOver = true
  }

  /** Requests one change from a leader, or sometimes from another node. */
  async change(): Promise<void> {
    const random = this.#random
    const cluster = this.#cluster
    const { leaders } = cluster
    const id = leaders.length > 0 && random.chance(0.9) ? random.pick(leaders) : null
    const asked = id ?? random.pick(cluster.ids)
    const status = cluster.statusOf(asked)
    if (status === null) return
    const planned = this.#draw(status.membership)
    if (planned === null) return
    const { fault, newcomers, replaced, promotion } = planned
    if (promotion === undefined) cluster.injected(fault)
    if (replaced !== undefined) return this.#replaceBy(asked, replaced, newcomers)
    const mayHaveJoined = await this.#request(asked, planned)
    if (promotion !== undefined && mayHaveJoined) await this.#promote(fault, promotion)
  }

  /** Counts the fault only once a leader accepts the change, so that coverage shows real promotions. */
  async #promote(fault: Fault, changes: readonly MembershipChange[]): Promise<void> {
    const cluster = this.#cluster
    for (let left = PROMOTION_ATTEMPTS; left > 0; left--) {
      await cluster.clock.sleep(this.#plan.options.tickMs)
      if (this.#isOver) return
      const [leader] = this.#random.shuffle(cluster.leaders)
      if (leader !== undefined && (await this.#request(leader, { changes, newcomers: [] })))
        return cluster.injected(fault)
    }
  }

  /** Resolves with whether the change may have taken effect. */
  async #request(
    asked: NodeId,
    planned: Pick<PlannedChange, 'changes' | 'newcomers'>,
  ): Promise<boolean> {
    const random = this.#random
    const cluster = this.#cluster
    const status = cluster.statusOf(asked)
    if (status === null) return false
    const { membership, membershipIndex } = status
    cluster.trace(`${asked} receives a membership change: ${JSON.stringify(planned.changes)}`)
    if (random.chance(0.5)) for (const newcomer of planned.newcomers) cluster.start(newcomer)
    const expected = this.#drawExpected(membershipIndex)
    const force = random.chance(0.7)
    const answer = await cluster.host(asked).request(
      'change',
      0,
      (node) => node.changeMembership(planned.changes, { ...expected, force }),
      () => ({ index: 0, term: 0 }),
      { newcomers: planned.newcomers, expectedIndex: expected.expectedIndex ?? null },
    )
    if (this.#isOver) return false
    if (answer === null || didNotHappen(answer.ending)) {
      for (const newcomer of planned.newcomers) cluster.retire(newcomer)
      return false
    }
    for (const newcomer of planned.newcomers) cluster.start(newcomer)
    if (answer.ending.type === 'done') this.#retireRemoved(membership, answer.answer)
    return true
  }

  /**
   * Replaces a member. The new node joins as a learner, and may remain a learner if the request is
   * interrupted.
   */
  async #replaceBy(asked: NodeId, old: NodeId, newcomers: readonly NodeId[]): Promise<void> {
    const cluster = this.#cluster
    for (const id of newcomers) {
      cluster.trace(`${asked} receives a request to replace ${old} with ${id}`)
      if (this.#random.chance(0.9)) cluster.start(id)
      await cluster.host(asked).request(
        'replacement',
        0,
        (node) => node.replaceMember({ old, replacement: peerOf(id) }),
        () => ({ index: 0, term: 0 }),
        { newcomers },
      )
      if (this.#isOver) return
      cluster.start(id)
    }
  }

  #drawExpected(index: number): { readonly expectedIndex?: number } {
    const random = this.#random
    if (random.chance(0.5)) return {}
    if (random.chance(0.8)) return { expectedIndex: index }
    this.#cluster.injected('change expecting another membership')
    return { expectedIndex: random.whole(0, index + 2) }
  }

  /** Randomly stops each removed member or leaves it running. */
  #retireRemoved(before: Membership, after: Membership | null): void {
    for (const { id } of before.peers) {
      if (after === null || after.peers.some((peer) => peer.id === id)) continue
      const isTurnedOff = this.#random.chance(0.5)
      this.#cluster.injected(isTurnedOff ? 'removed node turned off' : 'removed node left running')
      if (isTurnedOff) this.#cluster.retire(id)
    }
  }

  #draw(membership: Membership): PlannedChange | null {
    const { voters, learners } = membership
    const random = this.#random
    const one = (fault: Fault, change: MembershipChange): PlannedChange => ({
      fault,
      changes: [change],
      newcomers: [],
    })
    const someone = random.pick(voters.length > 0 ? [...voters, ...learners] : ['a'])
    switch (random.whole(1, 10)) {
      case 1:
      case 2:
        return this.#addLearner()
      case 3:
        return this.#addVoter()
      case 4:
      case 5:
        return learners.length === 0
          ? null
          : one('learner promoted', { type: 'promote-learner', id: random.pick(learners) })
      case 6:
        return voters.length < 2
          ? null
          : one('voter demoted', { type: 'demote-voter', id: random.pick(voters) })
      case 7:
        return voters.length + learners.length < 3
          ? null
          : one('member removed', { type: 'remove', id: someone })
      case 8:
        return this.#replace(someone)
      case 9:
        return this.#several(membership)
      default:
        return random.chance(0.5)
          ? one('member moved', { type: 'move', peer: peerOf(someone) })
          : one('change that makes no sense', this.#invalidChange(membership))
    }
  }

  #newcomer(): NodeId | null {
    return this.#cluster.ids.length < this.#plan.mostNodes ? this.#cluster.add() : null
  }

  #addLearner(): PlannedChange | null {
    const id = this.#newcomer()
    return id === null ? null : joining('learner added', [id])
  }

  #addVoter(): PlannedChange | null {
    const id = this.#newcomer()
    if (id === null) return null
    return { ...joining('voter added', [id]), promotion: [{ type: 'promote-learner', id }] }
  }

  #replace(old: NodeId): PlannedChange | null {
    const id = this.#newcomer()
    if (id === null) return null
    if (this.#random.chance(0.5)) {
      const fault = 'member replaced when the other has caught up'
      return { fault, changes: [], newcomers: [id], replaced: old }
    }
    const promotion: readonly MembershipChange[] = [
      { type: 'promote-learner', id },
      { type: 'remove', id: old },
    ]
    return { ...joining('member replaced', [id]), promotion }
  }

  /** Changes the role of several members, and may add new ones. */
  #several({ voters, learners }: Membership): PlannedChange | null {
    const random = this.#random
    const newcomers = [this.#newcomer(), random.chance(0.5) ? this.#newcomer() : null].flatMap(
      (id) => id ?? [],
    )
    const changes: MembershipChange[] = newcomers
      .filter(() => random.chance(0.7))
      .map((id) => ({ type: 'promote-learner', id }))
    const promotesNewcomers = changes.length > 0
    for (const id of voters.slice(1))
      if (random.chance(0.4))
        changes.push({ type: random.chance(0.5) ? 'remove' : 'demote-voter', id })
    for (const id of learners) if (random.chance(0.4)) changes.push({ type: 'promote-learner', id })
    const first = joining('several members changed at once', newcomers)
    if (promotesNewcomers) return { ...first, promotion: changes }
    changes.push(...first.changes)
    return changes.length === 0 ? null : { ...first, changes }
  }

  #invalidChange({ voters, learners }: Membership): MembershipChange {
    const random = this.#random
    return random.pick<MembershipChange>([
      { type: 'remove', id: 'unknown' },
      { type: 'promote-learner', id: random.pick(voters.length > 0 ? voters : ['unknown']) },
      { type: 'demote-voter', id: random.pick(learners.length > 0 ? learners : ['unknown']) },
    ])
  }
}

function joining(fault: Fault, newcomers: readonly NodeId[]): PlannedChange {
  const changes = newcomers.map((id) => ({ type: 'add-learner', peer: peerOf(id) }) as const)
  return { fault, changes, newcomers }
}

function peerOf(id: NodeId): { readonly id: NodeId; readonly address: string } {
  return { id, address: id }
}
