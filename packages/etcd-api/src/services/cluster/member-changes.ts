/**
 * etcd's safety checks for membership changes. They run on the leader, which tracks member liveness
 * and replication progress. raft-core applies the change and enforces its own invariants.
 */
import {
  type Membership,
  type MembershipChange,
  type NodeId,
  type NodeStatus,
  RaftError,
} from '@coracle/raft-core'
import { sleep } from '@coracle/raft-core/internal'
import type { ServiceContext } from '../context/context.ts'
import * as errors from '../../protocol/errors.ts'
import { memberId, nodeIdOf } from '../../protocol/ids.ts'
import { isMarkedForPromotion, markForPromotion } from './auto-promotion.ts'
import { type QuorumCheck, quorumCheck, NEW_MEMBER } from './quorum-check.ts'

/** The role in which a new member joins the cluster. */
export type Admission = 'voter' | 'learner' | 'learner until ready'

/** Each method resolves with the committed membership and rejects with an EtcdError or RaftError. */
interface MemberChanges {
  add(
    peerUrls: readonly string[],
    admission: Admission,
  ): Promise<{ readonly id: NodeId; readonly membership: Membership }>
  remove(id: NodeId): Promise<Membership>
  update(id: NodeId, peerUrls: readonly string[]): Promise<Membership>
  promote(id: NodeId): Promise<Membership>
}

/**
 * Creates the membership operations for one call. If the client cancels during the safety checks,
 * no change is proposed.
 */
export type MemberChangesFor = (isWanted: () => boolean) => MemberChanges

export function memberChanges(context: ServiceContext): MemberChangesFor {
  const shared = quorumCheck(context)
  return (isWanted) => new Changes(context, shared, isWanted)
}

/**
 * Checks the current status and returns the change to propose. Throws etcd's error if the change is
 * not allowed.
 */
type Decide = (status: NodeStatus) => Promise<MembershipChange>

const RETRY_MS = 20
/** As in etcd, a learner must have replicated this fraction of the leader's log before its promotion. */
const READY_FRACTION = 0.9

class Changes implements MemberChanges {
  readonly #context: ServiceContext
  readonly #quorum: QuorumCheck
  readonly #isWanted: () => boolean

  constructor(context: ServiceContext, shared: QuorumCheck, isWanted: () => boolean) {
    this.#context = context
    this.#quorum = shared
    this.#isWanted = isWanted
  }

  async add(
    peerUrls: readonly string[],
    admission: Admission,
  ): Promise<{ readonly id: NodeId; readonly membership: Membership }> {
    const isLearner = admission !== 'voter'
    const urls = checkUrls(peerUrls)
    let id = ''
    const membership = await this.#change(async (status) => {
      await this.#checkAdd(status, isLearner)
      this.#checkUnused(urls, status.membership, null)
      const { learners } = status.membership
      if (isLearner && learners.length >= this.#context.options.maxLearners)
        throw errors.tooManyLearners
      id = this.#newId(urls, status.membership, admission)
      const peer = { id, address: urls.join(',') }
      return { type: isLearner ? 'add-learner' : 'add-voter', peer }
    })
    return { id, membership }
  }

  remove(id: NodeId): Promise<Membership> {
    return this.#change(async (status) => {
      this.#checkRemove(status, id)
      return { type: 'remove', id }
    })
  }

  update(id: NodeId, peerUrls: readonly string[]): Promise<Membership> {
    return this.#change(async ({ membership, id: leader }) => {
      checkMember(membership, id)
      const urls = checkUrls(peerUrls)
      this.#checkUnused(urls, membership, id)
      if (id === leader && membership.voters.length > 1) await this.#transferLeadership()
      return { type: 'move', peer: { id, address: urls.join(',') } }
    })
  }

  promote(id: NodeId): Promise<Membership> {
    return this.#change(async (status) => {
      await this.#checkPromote(status, id)
      return { type: 'promote-learner', id }
    })
  }

  /** Validates and proposes a change. Revalidates if the membership changed concurrently. */
  async #change(decide: Decide): Promise<Membership> {
    const { node, environment, limits, strictReconfigCheck } = this.#context.options
    const deadline = environment.now() + limits.requestTimeoutMs
    for (;;) {
      const status = node.status()
      const { role, membershipIndex: expectedIndex } = status
      if (role !== 'leader')
        throw new RaftError('NOT_LEADER', 'only the leader can change the membership')
      const change = await decide(status)
      if (!this.#isWanted()) throw errors.timeout
      try {
        const options = { expectedIndex, force: !strictReconfigCheck, isWanted: this.#isWanted }
        const changed = node.changeMembership([change], { ...options, isImmediate: true })
        return await (change.type === 'add-voter'
          ? this.#persistedByOldQuorum(status, changed)
          : changed)
      } catch (error) {
        if (!(error instanceof RaftError)) throw error
        if (error.code === 'PROPOSAL_DROPPED') throw errors.timeout
        const isUnknown = error.code === 'OUTCOME_UNKNOWN' || error.code === 'STOPPED'
        if (isUnknown) return await this.#awaitOutcome(change, error)
        const wasFirst = node.status().membershipIndex === expectedIndex
        if (error.code === 'MEMBERSHIP_CHANGE_REFUSED' && wasFirst)
          throw toEtcdError(change, status, error)
        const isTemporary =
          error.code === 'MEMBERSHIP_CHANGE_PENDING' || error.code === 'MEMBERSHIP_CHANGE_REFUSED'
        if (!isTemporary || environment.now() >= deadline) throw error
      }
      await sleep(environment, RETRY_MS)
    }
  }

  /**
   * Waits for a membership change whose outcome is unknown, by polling the committed membership.
   * The outcome is unknown if this member lost leadership or removed itself.
   */
  async #awaitOutcome(change: MembershipChange, error: RaftError): Promise<Membership> {
    const { node, environment, electionTimeoutMs } = this.#context.options
    const deadline = environment.now() + 2 * electionTimeoutMs
    for (;;) {
      const { membership, membershipIndex, commitIndex } = node.status()
      if (membershipIndex <= commitIndex && isDone(change, membership)) return membership
      if (environment.now() >= deadline) throw error
      await sleep(environment, RETRY_MS)
    }
  }

  /**
   * Waits until a majority of the existing voters has persisted the addition of a new voter, which
   * guarantees that every future leader has it. etcd responds at the same point.
   *
   * Waiting for the commit could deadlock. The new voter counts towards the quorum immediately
   * (Raft paper, §6), but operators usually start it only after this call returns.
   */
  #persistedByOldQuorum(before: NodeStatus, changed: Promise<Membership>): Promise<Membership> {
    const { node, environment } = this.#context.options
    const { voters } = before.membership
    return new Promise((resolve, reject) => {
      const stop = environment.every(RETRY_MS, () => {
        const { id, term, membership, membershipIndex, durableIndex, peers } = node.status()
        if (term !== before.term || membershipIndex <= before.membershipIndex) return
        const matches = [{ id, matchIndex: durableIndex }, ...peers]
        const persisted = matches.filter(
          (each) => voters.includes(each.id) && each.matchIndex >= membershipIndex,
        )
        if (persisted.length > voters.length / 2) resolve(membership)
      })
      changed.then(resolve, reject).finally(stop)
    })
  }

  /**
   * Transfers leadership and throws NOT_LEADER, so that the request is retried on the new leader.
   * This is needed because a leader cannot change its own address.
   */
  async #transferLeadership(): Promise<never> {
    const { node } = this.#context.options
    await node.transferLeadership().catch(() => {})
    throw new RaftError('NOT_LEADER', 'transferred leadership before changing its own address')
  }

  /**
   * Checks that the cluster keeps its quorum while the new member is not running yet. Learners do
   * not count towards the quorum.
   */
  async #checkAdd({ membership: { voters } }: NodeStatus, isLearner: boolean): Promise<void> {
    if (!this.#context.options.strictReconfigCheck) return
    // Do not count the new voter in a single-member cluster. The check would always fail, and the
    // cluster could never grow.
    const next = isLearner || voters.length === 1 ? voters : [...voters, NEW_MEMBER]
    if (!isLearner) this.#quorum.checkStarted(next)
    await this.#quorum.checkActive(next)
  }

  /** raft-core checks that the remaining voters are active. */
  #checkRemove({ membership }: NodeStatus, id: NodeId): void {
    const { strictReconfigCheck } = this.#context.options
    const isStrict = strictReconfigCheck && !membership.learners.includes(id)
    const next = membership.voters.filter((each) => each !== id)
    if (isStrict) this.#quorum.checkStarted(next)
    checkMember(membership, id)
  }

  async #checkPromote({ membership, peers, lastIndex }: NodeStatus, id: NodeId): Promise<void> {
    const { strictReconfigCheck } = this.#context.options
    checkMember(membership, id)
    const match = peers.find((peer) => peer.id === id)?.matchIndex ?? lastIndex
    if (match < READY_FRACTION * lastIndex) throw errors.learnerNotReady
    const next = [...membership.voters.filter((each) => each !== id), id]
    if (strictReconfigCheck) this.#quorum.checkStarted(next, id)
    if (!membership.learners.includes(id)) throw errors.notLearner
    if (strictReconfigCheck) await this.#quorum.checkActive(next)
  }

  #checkUnused(urls: readonly string[], membership: Membership, except: NodeId | null): void {
    const { peerUrls } = this.#context.options
    const others = membership.peers.filter(({ id }) => id !== except)
    if (others.some((peer) => peerUrls(peer).some((url) => urls.includes(url))))
      throw errors.peerUrlExists
  }

  /**
   * Generates a member id as etcd does, but with a random salt instead of a timestamp. Ids are
   * never reused.
   */
  #newId(urls: readonly string[], { peers, removed }: Membership, admission: Admission): NodeId {
    const { environment } = this.#context.options
    const isMarked = admission === 'learner until ready'
    const taken = new Set([...peers, ...removed].map(({ id }) => id))
    for (;;) {
      const salt = Math.floor(environment.random() * Number.MAX_SAFE_INTEGER)
      const drawn = memberId(urls, String(salt))
      if (drawn === 0n) continue
      const id = nodeIdOf(isMarked ? markForPromotion(drawn) : drawn)
      if (!taken.has(id) && isMarkedForPromotion(id) === isMarked) return id
    }
  }
}

/**
 * Converts raft-core's rejection of a change that passed this module's checks. For a promotion, the
 * learner is still too far behind. For a removal, the remaining voters have no active quorum.
 */
function toEtcdError(change: MembershipChange, status: NodeStatus, error: RaftError): Error {
  if (change.type === 'promote-learner') return errors.learnerNotReady
  return change.type === 'remove' && status.membership.voters.length > 1 ? errors.unhealthy : error
}

function isDone(change: MembershipChange, { voters, learners, peers }: Membership): boolean {
  switch (change.type) {
    case 'add-voter':
    case 'add-learner':
    case 'move':
      return peers.some(
        ({ id, address }) => id === change.peer.id && address === change.peer.address,
      )
    case 'promote-learner':
      return voters.includes(change.id)
    case 'demote-voter':
      return learners.includes(change.id)
    case 'remove':
      return !voters.includes(change.id) && !learners.includes(change.id)
  }
}

function checkMember({ voters, learners }: Membership, id: NodeId): void {
  if (!voters.includes(id) && !learners.includes(id)) throw errors.memberNotFound
}

const URL_FORM = /^https?:\/\/(?:\[[^\]]+\]|[^\s:/?#[\]@,]+):(\d{1,5})$/
/** A Unix socket path may contain any character except commas and whitespace. */
const SOCKET_FORM = /^unixs?:\/\/[^\s,]+$/

/** Validates peer URLs and sorts them, as etcd does. */
function checkUrls(given: readonly string[]): readonly string[] {
  const urls = given.map((url) => url.trim()).sort()
  const isValid = (url: string): boolean => {
    const port = URL_FORM.exec(url)?.[1]
    return SOCKET_FORM.test(url) || (port !== undefined && Number(port) <= 65_535)
  }
  if (urls.length === 0 || !urls.every(isValid)) throw errors.badMemberUrls
  return urls
}
