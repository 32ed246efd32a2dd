/** Moves replicas. The leader makes the membership changes, and any process can ask it to. */
import { RaftError } from '../errors.ts'
import { formatReplicaId, parseReplicaId, processOf } from '../groups/replica-id.ts'
import type { StartedNode } from '../node/node.ts'
import type { Waiting } from '../node/requests.ts'
import type { NodeId, Peer } from '../types.ts'
import { AbortScope, sleep, unlessAborted } from '../waiting.ts'
import type { HostContext } from './context.ts'
import type { HostedGroup, Move } from './contract.ts'
import type { Replicas } from './replicas.ts'
import { generationAmong } from './reports.ts'
import type { MoveReply, MoveRequest, Requests } from './requests.ts'

/** How long the leader waits before it replies that a move is pending. */
const REPLY_MS = 1_000
/** How long the leader keeps an outcome that its caller has not fetched. */
const OUTCOME_MS = 10_000
/** How long failed attempts are retried. */
const TIMEOUT_MS = 15_000
const RETRY_MS = 200
const MAX_MOVES = 1_000

export class Moves<Group extends HostedGroup> {
  readonly #context: HostContext<Group>
  readonly #replicas: Replicas<Group>
  readonly #requests: Requests
  /** The moves that this process makes as the leader, by the id of their request. */
  readonly #running = new Map<number, Promise<MoveReply>>()

  constructor(context: HostContext<Group>, replicas: Replicas<Group>, requests: Requests) {
    this.#context = context
    this.#replicas = replicas
    this.#requests = requests
  }

  /** Repeats the request through leader changes. Each attempt continues where the previous one stopped. */
  async request(name: string, move: Move, waiting: Waiting): Promise<void> {
    const { environment } = this.#context.shared
    using scope = new AbortScope(this.#context.signal, waiting.signal)
    for (let failedMs = 0; ;) {
      const startMs = environment.now()
      const request = { ...move, id: Math.floor(environment.random() * 2 ** 52) }
      const reply = await this.#attempt(name, request, scope.signal)
      if (reply === 'done') return
      const { code, message } = reply
      if (code === 'MEMBERSHIP_CHANGE_REFUSED') throw new RaftError(code, message)
      // A long attempt has probably made progress, so it counts only in part.
      failedMs += RETRY_MS + Math.min(environment.now() - startMs, TIMEOUT_MS / 3)
      if (failedMs >= TIMEOUT_MS)
        throw new RaftError(
          'OUTCOME_UNKNOWN',
          `the move is incomplete, and can be retried: ${message}`,
        )
      await sleep(environment, RETRY_MS, scope.signal)
    }
  }

  async #attempt(
    name: string,
    request: MoveRequest,
    signal: AbortSignal,
  ): Promise<Exclude<MoveReply, 'pending'>> {
    signal.throwIfAborted()
    const leader = await unlessAborted(this.#findLeader(name), signal)
    if (leader === null) return { code: 'UNAVAILABLE', message: 'no process knows a leader' }
    for (;;) {
      const calling: Promise<MoveReply | null> =
        leader === this.#context.id
          ? this.serve(name, request)
          : this.#requests.call(leader, 'move', name, request)
      const reply = await unlessAborted(calling, signal)
      if (reply === null) {
        const why = this.#requests.isWithoutHost(leader)
          ? 'does not run a group host'
          : 'does not respond'
        return { code: 'UNAVAILABLE', message: `its leader ${leader} ${why}` }
      }
      if (reply !== 'pending') return reply
    }
  }

  async #findLeader(name: string): Promise<NodeId | null> {
    await Promise.allSettled([this.#replicas.get(name)?.get()])
    const known = this.#replicas.reportOn(name).replica?.leader ?? null
    if (known !== null) return processOf(known)
    const survey = await this.#replicas.survey(name)
    const leaders = [...survey.values()].flatMap((report) => report?.replica?.leader ?? [])
    if (leaders[0] !== undefined) return processOf(leaders[0])
    const isUnknown = [...survey.values()].every((report) => report?.state === 'gone')
    if (isUnknown) throw new RaftError('MEMBERSHIP_CHANGE_REFUSED', 'no process has this group')
    return null
  }

  /** Starts a move as the leader, or reports on the one that this request has started. */
  async serve(name: string, request: MoveRequest): Promise<MoveReply> {
    const { shared, signal } = this.#context
    const { id } = request
    if (!this.#running.has(id) && this.#running.size >= MAX_MOVES)
      return { code: 'UNAVAILABLE', message: `${MAX_MOVES} moves are already in progress` }
    const moving = this.#running.get(id) ?? this.#start(name, request)
    using waiting = new AbortScope(signal)
    const pending = sleep(shared.environment, REPLY_MS, waiting.signal).then(
      () => 'pending' as const,
    )
    const reply = await Promise.race([moving, pending])
    if (reply !== 'pending') this.#running.delete(id)
    return reply
  }

  #start(name: string, request: MoveRequest): Promise<MoveReply> {
    const { shared, signal } = this.#context
    const moving = this.#move(name, request).then(
      (): MoveReply => 'done',
      (error: Error): MoveReply => ({
        code: error instanceof RaftError ? error.code : 'UNAVAILABLE',
        message: error.message,
      }),
    )
    this.#running.set(request.id, moving)
    const expiring = moving
      .then(() => sleep(shared.environment, OUTCOME_MS, signal))
      .then(() => this.#running.delete(request.id))
    this.#context.spawn(name, expiring)
    return moving
  }

  async #move(name: string, { from, to }: Move): Promise<void> {
    const node = (await this.#replicas.get(name)?.get())?.node
    await node?.read()
    if (node === undefined || node.status().role !== 'leader')
      throw new RaftError('NOT_LEADER', 'the leader has changed')
    const { membership, membershipIndex, commitIndex } = node.status()
    if (membershipIndex > commitIndex || membership.outgoing.length > 0)
      throw new RaftError('MEMBERSHIP_CHANGE_PENDING', 'another membership change is in progress')
    const old = membership.peers.find(({ id }) => processOf(id) === from)
    if (
      from !== undefined &&
      old === undefined &&
      !membership.removed.some(({ id }) => processOf(id) === from)
    )
      refuse(`${from} has never had a replica`)
    if (to === undefined) {
      if (old !== undefined) await node.changeMembership([{ type: 'remove', id: old.id }])
      return
    }
    const replacement = await this.#prepare(name, node, to)
    try {
      await (old === undefined
        ? node.addMember(replacement)
        : node.replaceMember({ old: old.id, replacement }))
    } catch (error) {
      if (!node.status().membership.removed.some(({ id }) => id === replacement.id)) throw error
      throw new RaftError(
        'MEMBERSHIP_CHANGE_REFUSED',
        `the move was cancelled, because the replica on ${to} was removed`,
      )
    }
  }

  /** Returns the replica that `process` has in the group, or the next one that it can create. */
  async #prepare(name: string, node: StartedNode, process: NodeId): Promise<Peer> {
    const address = this.#context.peers().find(({ id }) => id === process)?.address
    const member = node.status().membership.peers.find(({ id }) => processOf(id) === process)
    if (member !== undefined && process === this.#context.id) return member
    if (address === undefined) refuse(`${process} is not in the peers of the leader's process`)
    // The exchange also makes the process delete a replica that was removed.
    const report = await this.#replicas.exchange(name, process)
    if (member !== undefined) {
      const isAbandoned =
        report?.state === 'gone' && report.generation >= parseReplicaId(member.id).generation
      if (!isAbandoned) return member
      await node.changeMembership([{ type: 'remove', id: member.id }])
    } else if (report === null && !this.#requests.isWithoutHost(process))
      throw new RaftError('UNAVAILABLE', `${process} does not respond`)
    const { peers, removed } = node.status().membership
    const earlier = removed.map(({ id }) => id)
    // An earlier group of this name may have had lower generations than the initial members.
    const initial = Math.min(
      ...[...peers, ...removed].map(({ id }) => parseReplicaId(id).generation),
    )
    const lowest = Math.max(initial, generationAmong(earlier, process) + 1)
    // An empty replica remains if an earlier leader's change was overwritten.
    const isEmpty = report?.replica?.peers.length === 0 && report.generation >= lowest
    if (report !== null && report.state !== 'gone' && !isEmpty)
      refuse(`${process} has another replica or group of this name: check its status`)
    const generation = isEmpty
      ? report.generation
      : Math.max(lowest, (report?.generation ?? -1) + 1)
    const id = formatReplicaId(process, generation)
    this.#replicas.checkGenerations([...peers.map((peer) => peer.id), id])
    return { id, address }
  }
}

function refuse(why: string): never {
  throw new RaftError('MEMBERSHIP_CHANGE_REFUSED', `${why}; nothing was changed`)
}
