/**
 * The background work of a host. A replica without a leader polls all processes, because its group may have
 * been deleted, or its former members may all have left. A pending deletion is announced in the same way.
 */
import { sleep } from '../../platform/waiting.ts'
import { repairCreation } from '../calls/create.ts'
import type { Moves } from '../calls/moves.ts'
import type { Operation } from '../calls/operation.ts'
import type { HostContext } from '../context.ts'
import type { HostedGroup } from '../contract.ts'
import type { Replica } from '../replicas/replica.ts'
import type { Replicas } from '../replicas/replicas.ts'
import { isLoadingRemoval } from '../rules/evidence.ts'
import type { Poll } from '../rules/poll.ts'
import { hasPendingWork, needsRebuild } from '../rules/records.ts'
import { finishRebuild, planRebuild } from './rebuild.ts'

/** A replica polls after this many checks without a leader, and then at doubling intervals. */
const FIRST_POLL = 3
const MAX_POLL_INTERVAL = 64
const MAX_POLLS_PER_CHECK = 100
/** These limit the additional polls of `#awaitRemoval`, which go to hosts that are already slow. */
const MAX_AWAITED_REMOVALS = 50
const MAX_REPEATED_POLLS = 60
const REPEAT_DELAY_MS = 250

interface Schedule {
  checks: number
  due: number
  isRunning: boolean
}

export class Maintenance<Group extends HostedGroup> {
  readonly #context: HostContext<Group>
  readonly #replicas: Replicas<Group>
  readonly #moves: Moves<Group>
  readonly #schedules = new WeakMap<Replica<Group>, Schedule>()
  #lostPeers = 0
  #awaitedRemovals = 0

  constructor(context: HostContext<Group>, replicas: Replicas<Group>, moves: Moves<Group>) {
    this.#context = context
    this.#replicas = replicas
    this.#moves = moves
  }

  /** Called at regular intervals. */
  check(): void {
    const { spawn, isLost } = this.#context
    const lost = this.#context.peers().filter(({ id }) => isLost(id))
    const hasPeerReturned = lost.length < this.#lostPeers
    this.#lostPeers = lost.length
    // Otherwise, the first replicas would be due again before the last ones have polled.
    const maxInterval = Math.max(MAX_POLL_INTERVAL, this.#replicas.size / MAX_POLLS_PER_CHECK)
    let polls = 0
    for (const replica of this.#replicas.values()) {
      const { name, isLive, member, record, isStopped } = replica
      if (replica.hasOutdatedRecord && !replica.isChanging)
        spawn(
          name,
          replica.change(() => replica.saveView()),
        )
      const isLeaderless = isLive && (isStopped || member?.raft.leader === null)
      if (!isLeaderless && !hasPendingWork(record)) {
        this.#schedules.delete(replica)
        this.#replicas.forgetIfUnused(replica)
        continue
      }
      const first = needsRebuild(record) ? 1 : FIRST_POLL
      const schedule = this.#schedules.get(replica) ?? { checks: 0, due: first, isRunning: false }
      this.#schedules.set(replica, schedule)
      if (replica.needsPoll || (record.isRolledBack && hasPeerReturned))
        schedule.due = Math.min(schedule.due, schedule.checks + first)
      replica.needsPoll = false
      if (++schedule.checks < schedule.due || schedule.isRunning) continue
      if (polls++ >= MAX_POLLS_PER_CHECK) continue
      schedule.due = schedule.checks + Math.min(schedule.checks, maxInterval)
      schedule.isRunning = true
      spawn(
        name,
        this.#advance(replica).finally(() => (schedule.isRunning = false)),
      )
    }
  }

  async #advance(replica: Replica<Group>): Promise<void> {
    const [context, replicas, { name }] = [this.#context, this.#replicas, replica]
    const operation: Operation<Group> = { context, replicas, name, signal: context.signal }
    // Members without a quorum would otherwise keep loading each other.
    const poll = await replicas.announce(name, { isBrief: true, isPassive: true })
    await repairCreation(operation, poll)
    await planRebuild(operation, poll)
    await finishRebuild(operation, replica, this.#moves)
    if (this.#awaitedRemovals >= MAX_AWAITED_REMOVALS) return
    this.#awaitedRemovals += 1
    await this.#awaitRemoval(replica, poll).finally(() => (this.#awaitedRemovals -= 1))
  }

  /**
   * Only a running member can prove a removal. One that loads slowly responds before it runs, and would
   * be unloaded again before the next regular poll.
   */
  async #awaitRemoval(replica: Replica<Group>, first: Poll): Promise<void> {
    const { shared, signal } = this.#context
    let poll = first
    for (let left = MAX_REPEATED_POLLS; left > 0; left--) {
      const { member, view, id, name } = replica
      if (member?.raft.leader !== null || view === undefined) return
      if (![...poll.values()].some((report) => isLoadingRemoval(report, view, id))) return
      if (!(await sleep(shared.environment, REPEAT_DELAY_MS, signal))) return
      poll = await this.#replicas.poll(name, { isBrief: true, isPassive: true })
    }
  }
}
