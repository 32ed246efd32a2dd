import {
  type Admission,
  findAdmission,
  ANNOUNCED_TIMEOUTS,
  awaitedByEmpty,
  chooseCluster,
  foundingDelayMs,
  foundingMembership,
  isSameList,
} from '../protocol/bootstrap.ts'
import {
  findAddress,
  isDeployedWith,
  isSameCluster,
  newestReply,
  throwIfCopy,
  throwIfRemoved,
} from '../protocol/identity.ts'
import {
  hasData,
  MAX_CALLERS,
  type MemberReply,
  membersAmong,
  type Replies,
  type Reply,
  type Request,
} from '../protocol/messages.ts'
import { PROBE, type OutgoingRequest } from './contacts.ts'
import type { MemberContext } from './context.ts'
import { WaitingLog } from './waiting-log.ts'

/**
 * Bootstraps a new cluster or joins an existing cluster. Runs before the Raft node starts, if the
 * member's storage is empty.
 *
 * Bootstrap must prevent the following race:
 * 1. A bootstraps, sends B a reply with the initial membership, and then loses its disk.
 * 2. The reply is delayed, so B is still empty and A bootstraps again.
 * 3. B receives the delayed reply. A and B now have different first log entries.
 *
 * Bootstrap therefore uses two rounds of requests. Both must return the same member IDs, which
 * proves that all initial members were empty at the same time. A member that receives a
 * second-round request also discards the replies to its own in-flight requests.
 */
export class Bootstrap {
  readonly #context: MemberContext
  readonly #foundsFromMs: number
  /**
   * Maps the address of each peer that contacted this member to an expiry time. The peer may belong
   * to an existing cluster, so bootstrap is blocked until the peer replies to a probe or its entry
   * expires.
   */
  readonly #callers = new Map<string, number>()
  readonly #strangers = new Set<string>()
  /** The latest reply from the cluster that this member is joining. */
  #cluster: MemberReply | undefined
  /**
   * The latest reply from each peer that has data of this deployment, by address. A survivor may have
   * the last copy of the data, so it blocks bootstrap even while it is unreachable.
   */
  readonly #survivors = new Map<string, MemberReply>()
  /** The survivors that were found among the seed peers, and have never made contact. */
  readonly #listedOnly = new Set<string>()
  #isAdmitted = false
  /**
   * Set when another member is about to bootstrap. Replies to in-flight requests may then be stale,
   * and are discarded.
   */
  #isFenced = false

  constructor(context: MemberContext) {
    this.#context = context
    this.#foundsFromMs = context.settings.environment.now() + foundingDelayMs(context.settings)
  }

  reply({ type, peer, from: caller }: Request): Reply {
    const { self, settings, presence } = this.#context
    const from = presence.sender
    if (this.#isAdmitted) return { state: 'starting', from }
    if (type === 'found') this.#isFenced = true
    const isMember = caller === undefined ? type === 'announce' : caller.phase !== 'empty'
    const address = caller?.address ?? peer.address
    if (isMember && (this.#callers.has(address) || this.#callers.size < MAX_CALLERS)) {
      const untilMs = settings.environment.now() + ANNOUNCED_TIMEOUTS * settings.electionMs
      this.#callers.set(address, untilMs)
    }
    const callers = this.#listAwaited().slice(0, MAX_CALLERS)
    const isJoining = callers.length > 0
    return { state: 'empty', from, id: self.id, founders: settings.founders, isJoining, callers }
  }

  /** Resolves once this member has bootstrapped a cluster or been added to one. */
  async admission(): Promise<Admission> {
    const { self, settings, lifetime } = this.#context
    if (settings.founders.length + settings.join.length === 0)
      throw new TypeError('a member with an address and an empty storage requires founders or join')
    const waiting = new WaitingLog(self, settings)
    for (;;) {
      this.#isFenced = false
      const hadCluster = this.#cluster !== undefined
      const replies = await this.#pollPeers(PROBE)
      if (this.#isFenced) continue
      const admission = this.#enter(replies) ?? (await this.#found(replies))
      if (admission !== null) {
        this.#isAdmitted = true
        return admission
      }
      waiting.report(this.#describeAwaited(replies))
      if (hadCluster || this.#cluster === undefined) await lifetime.sleep(waiting.backoffMs)
    }
  }

  #enter(replies: Replies): Admission | null {
    const { self } = this.#context
    throwIfRemoved(self, replies)
    const listed = findAddress(self.id, newestReply(membersAmong(replies)))
    throwIfCopy(self, listed, replies)
    return this.#hasProbed(listed, replies) ? findAdmission(self.id, replies) : null
  }

  async #found(replies: Replies): Promise<Admission | null> {
    const { self, settings } = this.#context
    const { founders, environment, log } = settings
    if (environment.now() < this.#foundsFromMs) return null
    const membership = foundingMembership(self, founders, replies)
    if (membership === null || this.#listAwaited().length > 0) return null
    const confirmed = foundingMembership(self, founders, await this.#pollPeers({ type: 'found' }))
    if (confirmed === null || !isSameList(confirmed.voters, membership.voters)) return null
    if (this.#listAwaited().length > 0) return null
    log({ level: 'info', type: 'founded', message: `bootstrapped a cluster of ${founders.length}` })
    return { membership }
  }

  /**
   * Sends a request to every known peer. Members of the target cluster are sent a join request
   * instead of a probe. Replies from other clusters are dropped.
   */
  async #pollPeers(outgoingRequest: OutgoingRequest): Promise<Replies> {
    const { self, contacts } = this.#context
    await this.#resolve()
    const cluster = this.#cluster
    const members = [
      ...this.#listSurvivorsOf(cluster),
      ...(cluster?.membership.peers ?? []).map(({ address }) => address),
    ]
    const join: OutgoingRequest = { type: 'join', clusterId: cluster?.from?.clusterId }
    const isFromLeader = (reply: MemberReply): boolean =>
      cluster !== undefined && reply.report !== undefined && isSameCluster(cluster, reply)
    const replies = await contacts.broadcast(
      [...contacts.named, ...this.#callers.keys(), ...this.#survivors.keys(), ...members],
      (address) =>
        outgoingRequest === PROBE && members.includes(address) ? join : outgoingRequest,
      (early) =>
        membersAmong(early).some(
          (reply) => isFromLeader(reply) && this.#hasProbed(findAddress(self.id, reply), early),
        ),
    )
    return this.#learn(replies)
  }

  /**
   * Refreshes the seed peers. A running member that DNS no longer lists was listed by mistake, unless
   * it belongs to the cluster that this member is joining.
   */
  async #resolve(): Promise<void> {
    const { contacts } = this.#context
    const previous = contacts.named
    await contacts.resolve()
    const kept = [...contacts.named, ...this.#listSurvivorsOf(this.#cluster)]
    for (const address of previous)
      if (!kept.includes(address) && this.#survivors.get(address)?.state === 'member')
        this.#forget(address)
  }

  #learn(replies: Replies): Replies {
    const { settings, contacts } = this.#context
    const { named } = contacts
    const options = [...settings.founders, ...settings.join]
    const isIntended = ([address, reply]: readonly [string, Reply]): boolean =>
      named.includes(address) ||
      !hasData(reply) ||
      (this.#isCandidate(address, reply) && isDeployedWith(options, reply)) ||
      (this.#cluster !== undefined && isSameCluster(this.#cluster, reply))
    const intended = new Map([...replies].filter(isIntended))
    // If several clusters reply, prefer the cluster that is configured in `founders` and `join`.
    const chosen = membersAmong(new Map([...intended].filter(([at]) => named.includes(at))))
    const cluster = chooseCluster(chosen.length > 0 ? chosen : membersAmong(intended))
    for (const [address, reply] of replies) {
      if (reply.state === 'unreachable') continue
      const isMember = hasData(reply) && intended.has(address)
      if (named.includes(address) && !this.#survivors.has(address)) this.#listedOnly.add(address)
      if (this.#callers.has(address)) this.#listedOnly.delete(address)
      if (isMember) this.#survivors.set(address, reply)
      else this.#forget(address)
      if (hasData(reply) && !isMember && this.#callers.has(address)) this.#strangers.add(address)
      else this.#strangers.delete(address)
      this.#callers.delete(address)
    }
    const isDisputed = cluster === undefined && membersAmong(intended).length > 0
    const mayReturn = !isDisputed && this.#listSurvivorsOf(this.#cluster).length > 0
    this.#cluster = cluster ?? (mayReturn ? this.#cluster : undefined)
    return intended
  }

  #forget(address: string): void {
    this.#survivors.delete(address)
    this.#listedOnly.delete(address)
  }

  /** Whether a peer that is not a seed peer may belong to this deployment. */
  #isCandidate(address: string, { state }: Reply): boolean {
    if (this.#callers.has(address)) return true
    if (!this.#survivors.has(address)) return false
    // A survivor in its startup checks cannot be joined, so keeping it only blocks bootstrap.
    if (state === 'checking') return true
    // A running survivor must make contact if another cluster was chosen, or if only DNS named it.
    // Otherwise, this member would join it during an outage of the intended cluster.
    return this.#cluster === undefined && !this.#listedOnly.has(address)
  }

  #listSurvivorsOf(cluster: MemberReply | undefined): readonly string[] {
    if (cluster === undefined) return []
    return [...this.#survivors].flatMap(([at, reply]) => (isSameCluster(cluster, reply) ? at : []))
  }

  /**
   * Lists the addresses of peers that may belong to an existing cluster. Bootstrap is blocked until
   * the list is empty.
   */
  #listAwaited(): readonly string[] {
    const nowMs = this.#context.settings.environment.now()
    for (const [address, untilMs] of this.#callers) {
      if (untilMs > nowMs) continue
      this.#callers.delete(address)
      this.#strangers.delete(address)
    }
    const callers = [...this.#callers.keys()].filter((address) => !this.#strangers.has(address))
    return [...new Set([...this.#survivors.keys(), ...callers])]
  }

  #describeAwaited(replies: Replies): string {
    const { self, settings } = this.#context
    const silent = this.#listAwaited().filter((at) => replies.get(at)?.state === 'unreachable')
    return silent.length === 0 || [...replies.values()].some(hasData)
      ? awaitedByEmpty(self, settings.founders, replies)
      : `${silent.join(' or ')}, where its cluster was seen. If that cluster is permanently lost, restart this member. Restore a backup first, or the new cluster will be empty`
  }

  /**
   * Checks that this member's previous address, if any, has been probed. If the data directory was
   * copied, the original process may still be running there with the same member ID.
   */
  #hasProbed(listed: string | undefined, replies: Replies): boolean {
    return listed === undefined || listed === this.#context.self.address || replies.has(listed)
  }
}
