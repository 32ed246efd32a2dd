import {
  type Membership,
  type MembershipChange,
  type NodeStatus,
  type Peer,
  RaftError,
  type RaftNode,
  type Waiting,
} from '@coracle/raft-core'
import { NO_ADDRESS } from '../options.ts'
import { awaitedByMember } from '../protocol/founding.ts'
import { isInTouch, isSettled, nextRepair, requestedChange } from '../protocol/healing.ts'
import { isRemoved, type Replies, type Reply, type Request } from '../protocol/messages.ts'
import { type Parts, throwIfRemoved } from './parts.ts'
import { describePeer, WaitingLog } from './waiting-log.ts'

/** The interval of announcements, in election timeouts. */
const ANNOUNCE_TIMEOUTS = 2

/** Keeps a running node in its cluster, and the cluster whole while the node leads. */
export class Supervisor {
  readonly #node: RaftNode
  readonly #parts: Parts
  /** What the start waits for once there is a leader; null after the start. */
  #awaited: string | null = 'the log of the leader'

  constructor(node: RaftNode, parts: Parts) {
    this.#node = node
    this.#parts = parts
  }

  /** Resolves when the node has caught up, and is a voter if the cluster needs one. */
  async start(): Promise<void> {
    const { self, settings, lifetime } = this.#parts
    if (self.address !== NO_ADDRESS) {
      lifetime.spawn(this.#heal())
      lifetime.spawn(this.#announce())
    }
    while (!(await lifetime.wait(() => succeeds(this.#node.read()))))
      await lifetime.sleep(settings.node.tickMs)
    this.#awaited = `its promotion to one of ${settings.voters} voters`
    while (!isSettled(this.#node.status(), settings)) await lifetime.sleep(settings.node.tickMs)
    this.#awaited = null
  }

  async reply(request: Request): Promise<Reply> {
    await this.#change((status) => requestedChange(request, status, this.#parts.settings))
    const { membership, membershipIndex, commitIndex, durableIndex } = this.#node.status()
    // After a crash this member would be empty again, while others acted on its reply.
    if (durableIndex === 0) return { state: 'starting' }
    return {
      state: 'member',
      membership,
      membershipIndex,
      isCommitted: membershipIndex <= commitIndex,
    }
  }

  /** Resolves when the removal is committed. */
  async remove(peer: Peer, { signal }: Waiting): Promise<void> {
    const { self, settings, lifetime } = this.#parts
    const { environment, node, name } = settings
    const deadline = environment.now() + node.requestTimeoutTicks * node.tickMs
    if (this.#node.status().membership.peers.every(({ id }) => id === peer.id))
      throw new RaftError('MEMBERSHIP_CHANGE_REFUSED', 'the last member cannot be removed')
    do {
      signal?.throwIfAborted()
      const own = await this.reply({ type: 'remove', cluster: name, peer })
      const replies = await this.#broadcast('remove', peer)
      if (isRemoved(peer.id, new Map([...replies, [self.address, own]]))) return
      await lifetime.sleep(node.tickMs)
    } while (environment.now() < deadline)
    throw new RaftError(
      'OUTCOME_UNKNOWN',
      `the removal of ${describePeer(peer)} was not committed within the request timeout: ` +
        'retry when a majority of the remaining voters is running',
    )
  }

  async #heal(): Promise<never> {
    const { settings, lifetime } = this.#parts
    for (;;) {
      await lifetime.sleep(settings.electionMs / 2)
      await this.#change((status) => nextRepair(status, settings))
    }
  }

  /**
   * A learner sends nothing unasked. Without announcements, it would not learn that it was removed,
   * and the leader would not learn that it has moved. A founder that lost its disk learns from them
   * that its cluster still exists.
   */
  async #announce(): Promise<never> {
    const { self, settings, lifetime } = this.#parts
    let waiting: WaitingLog | null = new WaitingLog(self, settings)
    for (;;) {
      await lifetime.sleep(ANNOUNCE_TIMEOUTS * settings.electionMs)
      const status = this.#node.status()
      const { leader, membership } = status
      const replies: Replies = isInTouch(status, settings)
        ? new Map()
        : await this.#broadcast('announce', self)
      throwIfRemoved(self, replies)
      const awaited = leader === null ? awaitedByMember(membership, replies) : this.#awaited
      if (awaited === null) waiting = null
      else (waiting ??= new WaitingLog(self, settings)).report(awaited)
    }
  }

  #broadcast(type: Request['type'], peer: Peer): Promise<Replies> {
    return this.#parts.contacts.broadcast(type, peer, this.#node.status().membership.peers)
  }

  /** On the leader, makes one attempt at a change. Its callers repeat until they see the effect. */
  async #change(plan: (status: NodeStatus) => readonly MembershipChange[]): Promise<void> {
    const status = this.#node.status()
    const changes = status.role === 'leader' ? plan(status) : []
    if (changes.length === 0) return
    const expectedIndex = status.membershipIndex
    if (!(await succeeds(this.#node.changeMembership(changes, { expectedIndex })))) return
    const message = changes.map((change) => describeChange(change, status.membership)).join(', ')
    this.#parts.settings.log({ level: 'info', type: 'membership-changed', message })
  }
}

/** False after an operational error. One that stops the node is reported by `stopped`. */
async function succeeds(request: Promise<unknown>): Promise<boolean> {
  try {
    await request
    return true
  } catch (error) {
    if (error instanceof RaftError) return false
    throw error
  }
}

function describeChange(change: MembershipChange, { peers }: Membership): string {
  const changed = 'peer' in change ? [change.peer] : peers.filter(({ id }) => id === change.id)
  return [change.type, ...changed.map(describePeer)].join(' ')
}
