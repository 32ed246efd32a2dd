import { describeBootstrapWait } from '../protocol/advice.ts'
import {
  type Admission,
  type Decision,
  decideStartup,
  foundingDelayMs,
  hasProbedFormerAddress,
  isSameList,
} from '../protocol/bootstrap.ts'
import { isSameCluster } from '../protocol/identity.ts'
import {
  MAX_CALLERS,
  membersAmong,
  type Replies,
  type Reply,
  type Request,
} from '../protocol/messages.ts'
import {
  listClusterPeers,
  listObstacles,
  NOTHING_OBSERVED,
  observeRequest,
  observeRound,
} from '../protocol/observations.ts'
import { PROBE, type OutgoingRequest } from './contacts.ts'
import type { MemberContext } from './context.ts'
import { WaitingLog } from './waiting-log.ts'

/**
 * Bootstraps a new cluster or joins an existing cluster. Runs before the Raft node starts, if the
 * member's storage is empty. This class sends the requests, and `decideStartup` evaluates the
 * replies.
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
  #observed = NOTHING_OBSERVED
  /** `fenced` means that another member is about to bootstrap, so in-flight replies may be stale. */
  #stage: 'polling' | 'fenced' | 'admitted' = 'polling'

  constructor(context: MemberContext) {
    this.#context = context
    this.#foundsFromMs = context.settings.environment.now() + foundingDelayMs(context.settings)
  }

  reply(request: Request): Reply {
    const { self, settings, presence } = this.#context
    const from = presence.sender
    if (this.#stage === 'admitted') return { state: 'starting', from }
    if (request.type === 'found') this.#stage = 'fenced'
    this.#observed = observeRequest(this.#observed, request)
    const callers = listObstacles(this.#observed).slice(0, MAX_CALLERS)
    const isJoining = callers.length > 0
    return { state: 'empty', from, id: self.id, founders: settings.founders, isJoining, callers }
  }

  /** Resolves once this member has bootstrapped a cluster or been added to one. */
  async admission(): Promise<Admission> {
    const { self, settings, lifetime } = this.#context
    const { founders, join, log } = settings
    if (founders.length + join.length === 0)
      throw new TypeError('a member with an address and an empty storage requires founders or join')
    const waiting = new WaitingLog(self, settings)
    for (;;) {
      const hadCluster = this.#observed.cluster !== undefined
      await this.#pollPeers(PROBE)
      if (this.#stage === 'fenced') continue
      const decision = this.#decide()
      if (decision.type === 'join') return this.#admit(decision.admission)
      if (decision.type === 'wait') waiting.report(describeBootstrapWait(decision.reason))
      else {
        const { membership } = decision
        await this.#pollPeers({ type: 'found' })
        const second = this.#decide()
        if (
          second.type === 'bootstrap' &&
          isSameList(second.membership.voters, membership.voters)
        ) {
          const message = `bootstrapped a cluster of ${founders.length}`
          log({ level: 'info', type: 'founded', message })
          return this.#admit({ membership })
        }
      }
      if (hadCluster || this.#observed.cluster === undefined)
        await lifetime.sleep(waiting.backoffMs)
    }
  }

  #decide(): Decision {
    const { self, settings } = this.#context
    const isDisabled = settings.bootstrap === 'never'
    const isDelayOver = isDisabled || settings.environment.now() >= this.#foundsFromMs
    const decision = decideStartup(self, settings.founders, this.#observed, isDelayOver)
    return isDisabled && decision.type === 'bootstrap'
      ? { type: 'wait', reason: { type: 'bootstrap-step' } }
      : decision
  }

  #admit(admission: Admission): Admission {
    this.#stage = 'admitted'
    return admission
  }

  /**
   * Sends a request to every known peer, and records the replies. Members of the target cluster are
   * sent a join request instead of a probe.
   */
  async #pollPeers(request: OutgoingRequest): Promise<void> {
    const { self, settings, contacts } = this.#context
    this.#stage = 'polling'
    const isResolved = await contacts.resolve()
    const before = this.#observed
    const { cluster } = before
    const members = [
      ...listClusterPeers(before),
      ...(cluster?.membership.peers ?? []).map(({ address }) => address),
    ]
    const join: OutgoingRequest = { type: 'join', clusterId: cluster?.from?.clusterId }
    const hasLeaderReplied = (early: Replies): boolean =>
      cluster !== undefined &&
      membersAmong(early).some(
        (reply) =>
          reply.report !== undefined &&
          isSameCluster(cluster, reply) &&
          hasProbedFormerAddress(self, reply, early),
      )
    const seeds = contacts.named
    const replies = await contacts.broadcast(
      [...seeds, ...before.peers.keys(), ...members],
      (address) => (request === PROBE && members.includes(address) ? join : request),
      hasLeaderReplied,
    )
    const options = [...settings.founders, ...settings.join]
    this.#observed = observeRound(this.#observed, { options, seeds, isResolved, before, replies })
  }
}
