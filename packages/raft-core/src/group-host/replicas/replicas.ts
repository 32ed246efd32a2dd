import type { CatalogEntry } from '../../contracts/group-catalog.ts'
import { AbortScope, nextTurn, sleep } from '../../platform/waiting.ts'
import type { Contact, Need } from '../../shared-transport/dispatcher.ts'
import { formatReplicaId, processOf } from '../../shared-transport/replica-id.ts'
import type { NodeId } from '../../types.ts'
import { inGroup } from '../../warnings/warnings.ts'
import type { HostContext } from '../context.ts'
import type { HostedGroup } from '../contract.ts'
import type { Patience, Requests } from '../peers/requests.ts'
import { applyEvidence, listedGeneration } from '../rules/evidence.ts'
import { isSameGroup, isSuperseded } from '../rules/identity.ts'
import { findUnconfirmed, latestView, type Poll } from '../rules/poll.ts'
import { positionIn, type ReplicaPosition } from '../rules/position.ts'
import {
  type GroupRecord,
  hasPendingWork,
  isDeletedIn,
  isUnloaded,
  NO_RECORD,
} from '../rules/records.ts'
import { hasEnded, hasNoWrites, liveView, type Report, reportedPeers } from '../rules/reports.ts'
import { isQuorum, membersOf } from '../view.ts'
import { leaderPriorityOf } from './leader-priority.ts'
import { Replica } from './replica.ts'
import { recordOf } from './stored-records.ts'
import { UnloadedRecords } from './unloaded-records.ts'

/** How long a report waits for its replica to start, which shows the replica's members. */
const START_WAIT_MS = 500
/** How long a closing host gives its active groups before it closes the others. */
const TRANSFER_WAIT_MS = 1_000
const CLOSE_BATCH = 100

export type ExchangeOptions = Patience & Pick<Report, 'isPassive'>

/** The replicas of a process. Keeps them consistent with what the other processes report. */
export class Replicas<Group extends HostedGroup> {
  readonly unloaded: UnloadedRecords = new UnloadedRecords()
  /**
   * The groups in which a member is behind, although no running leader may report that, each with the
   * process whose replica differs from this one.
   */
  readonly outdated: Map<string, NodeId> = new Map()
  readonly #context: HostContext<Group>
  readonly #requests: Requests
  readonly #replicas = new Map<string, Replica<Group>>()
  /** The records of the names without a replica, which need no work and much less memory. */
  readonly #ended = new Map<string, GroupRecord>()
  /** When this start of the host has learned of the latest deletion of each name. */
  readonly #deletedAtMs = new Map<string, number>()
  /** The generation that this process cannot join with, because of another group of the same name. */
  readonly #blocked = new Map<string, number>()
  /** The groups whose replica a rebuild has deleted, and may yet replace. */
  readonly #replaced = new Set<string>()
  /** The calls in progress that would start a group, by name. */
  readonly #claims = new Map<string, readonly string[]>()

  constructor(context: HostContext<Group>, requests: Requests, entries: readonly CatalogEntry[]) {
    this.#context = context
    this.#requests = requests
    for (const entry of entries) {
      const { name, hasStorage } = entry
      const record = recordOf(entry, context.unloadEpoch)
      if (isUnloaded(record) && !hasPendingWork(record))
        this.unloaded.add(name, record, entry.record as string)
      else if (hasStorage || hasPendingWork(record))
        this.#replicas.set(name, new Replica(context, name, record, hasStorage))
      else this.#ended.set(name, record)
    }
  }

  get size(): number {
    return this.#replicas.size
  }

  /** The object of an unloaded replica is temporary, so do not keep it across an `await`. */
  get(name: string): Replica<Group> | undefined {
    const record = this.unloaded.take(name)
    if (record !== undefined)
      this.#replicas.set(name, new Replica(this.#context, name, record, true))
    return this.#replicas.get(name)
  }

  /** Whether this process stores a replica of the group. */
  has(name: string): boolean {
    return this.unloaded.peek(name) !== undefined || this.#replicas.get(name)?.isLive === true
  }

  /** Whether a rebuild may still give this process a new replica in place of its deleted one. */
  async awaitsReplacement(name: string): Promise<boolean> {
    if (this.#recordOf(name).rebuild !== undefined) return true
    if (!this.#replaced.has(name)) return false
    // Only the process that has recovered the group knows which members it will add.
    const poll = await this.poll(name, { isBrief: true, isPassive: true })
    const mayAdd = (report: Report | null): boolean =>
      report === null || report.rebuild?.move.members?.includes(this.#context.id) === true
    if (this.has(name) || [...poll.values()].some(mayAdd)) return true
    this.#replaced.delete(name)
    return false
  }

  /** Omits the replicas in `unloaded`. */
  values(): Iterable<Replica<Group>> {
    return this.#replicas.values()
  }

  /** Changes a replica exclusively. */
  async change<Value>(
    name: string,
    work: (replica: Replica<Group>) => Promise<Value>,
  ): Promise<Value> {
    const replica = this.get(name) ?? new Replica(this.#context, name, this.#recordOf(name), false)
    this.#replicas.set(name, replica)
    try {
      return await replica.change(async () => {
        const { record } = replica
        const result = await work(replica)
        if (replica.record.deleted.some((tombstone) => !isDeletedIn(record, tombstone)))
          this.#deletedAtMs.set(name, this.#context.shared.environment.now())
        return result
      })
    } finally {
      this.forgetIfUnused(replica)
    }
  }

  /** Keeps only the record of a replica that is deleted or unloaded. */
  forgetIfUnused(replica: Replica<Group>): void {
    const { name, record, hasStorage, isChanging } = replica
    if (isChanging || hasPendingWork(record) || this.#replicas.get(name) !== replica) return
    if (hasStorage && !replica.isUnloaded) return
    this.#replicas.delete(name)
    if (isUnloaded(record)) return this.unloaded.add(name, record)
    this.outdated.delete(name)
    if (record !== NO_RECORD) this.#ended.set(name, record)
  }

  #recordOf(name: string): GroupRecord {
    return (
      this.#replicas.get(name)?.record ??
      this.unloaded.get(name) ??
      this.#ended.get(name) ??
      NO_RECORD
    )
  }

  #unloadedRecord(name: string): GroupRecord | undefined {
    const record = this.#recordOf(name)
    return isUnloaded(record) ? record : undefined
  }

  positionOf(name: string): ReplicaPosition {
    const position = this.unloaded.peek(name)?.position
    if (position !== undefined) return position
    const replica = this.#replicas.get(name)
    const isInTransition = replica?.failure === null && replica.transitionAtMs > -Infinity
    return positionIn(this.reportOn(name), isInTransition || replica?.isUnloaded === true)
  }

  /**
   * Loads a replica that differs from another one, unless it could not elect a leader. The poll
   * finds a deletion or a removal.
   */
  updateSoon(name: string): void {
    const { shared, spawn, isLost } = this.#context
    const view = this.#unloadedRecord(name)?.identity
    if (view === undefined) return
    const update = (): void => {
      const isPassive = !isQuorum(view, (voter) => !isLost(processOf(voter)))
      if (!isPassive) this.get(name)?.resume()
      spawn(name, this.poll(name, { isBrief: true, isPassive }))
    }
    shared.pacer.add(name, update, false)
  }

  reportOn(name: string): Report {
    const report = this.#replicas.get(name)?.report ?? { ...this.#recordOf(name), replica: null }
    return { ...report, claims: this.#claims.get(name) }
  }

  /** Whether `process` has been silent since before this process learned of the name's latest deletion. */
  isSilentSinceDeletion(name: string, process: NodeId): boolean {
    const { environment, links } = this.#context.shared
    const sinceMs = environment.now() - (this.#deletedAtMs.get(name) ?? -Infinity)
    return links.get(process)?.monitor.isSilent(sinceMs) ?? false
  }

  /** Shows a call in this process's reports until it is disposed (see `checkClaims`). */
  claim(name: string, claim: string): Disposable {
    this.#claims.set(name, [...(this.#claims.get(name) ?? []), claim])
    return {
      [Symbol.dispose]: () => {
        const claims = this.#claims.get(name) ?? []
        if (claims.length > 1) this.#claims.set(name, claims.toSpliced(claims.indexOf(claim), 1))
        else this.#claims.delete(name)
      },
    }
  }

  /** Completes interrupted recoveries, and flags every replica if the directory is an old copy. */
  async prepare({ isOldCopy }: { readonly isOldCopy: boolean }): Promise<void> {
    const prepare = async (replica: Replica<Group>): Promise<void> => {
      // The replica reports the failure and retries, but that would clear a later `isRolledBack`.
      await replica.settleRecovery().catch((error: unknown) => {
        if (isOldCopy) throw error
      })
      if (isOldCopy && replica.isLive && replica.record.isRolledBack !== true)
        await replica.update({ isRolledBack: true })
    }
    await Promise.all(Array.from(this.#replicas.values(), prepare))
  }

  /** A group then usually starts first on its preferred process, and needs no leadership transfer. */
  startAll(): void {
    const { id, shared } = this.#context
    const stored = [...this.#replicas.values()].filter(({ hasStorage }) => hasStorage)
    const ranked = stored.map((replica) => ({ replica, rank: leaderPriorityOf(replica.name, id) }))
    for (const { replica } of ranked.sort((a, b) => b.rank - a.rank))
      shared.pacer.add(replica.name, () => this.get(replica.name)?.resume(), false)
  }

  /** Closing thousands of paused replicas would delay the leadership transfers, so those go first. */
  async close({ isOrderly }: { readonly isOrderly: boolean }): Promise<void> {
    const { shared } = this.#context
    const all = [...this.#replicas.values()]
    const first = all.filter(({ isPaused, isStarted }) => isOrderly && isStarted && !isPaused)
    shared.isClosing = true
    if (first.length > 0) {
      using waiting = new AbortScope()
      const closing = Promise.all(first.map((replica) => replica.close()))
      await Promise.race([closing, sleep(shared.environment, TRANSFER_WAIT_MS, waiting.signal)])
    }
    const closing: Promise<void>[] = []
    for (let at = 0; at < all.length; at += CLOSE_BATCH) {
      // Peers still need replies, to learn quickly that a requested group has lost its leader.
      if (at > 0 && isOrderly) await nextTurn(shared.environment)
      closing.push(...all.slice(at, at + CLOSE_BATCH).map((replica) => replica.close()))
    }
    await Promise.all(closing)
  }

  /** Exchanges reports with a process. Resolves with its report, or null if it does not reply. */
  async exchange(
    name: string,
    process: NodeId,
    options: ExchangeOptions = {},
  ): Promise<Report | null> {
    const { isPassive } = options
    const own = { ...this.reportOn(name), isPassive }
    const report = await this.#requests.call(process, 'exchange', [name, own], options)
    // Stopping ends the call, which must not look like an unresponsive process.
    this.#context.signal.throwIfAborted()
    if (report !== null) await this.accept(name, { ...report, isPassive })
    return report
  }

  /** Exchanges reports with all other processes. The result also has this process's report. */
  async poll(name: string, options?: ExchangeOptions): Promise<Poll> {
    const others = this.#context.peers().filter(({ id }) => id !== this.#context.id)
    const reports = others.map(
      async ({ id }) => [id, await this.exchange(name, id, options)] as const,
    )
    return new Map(await Promise.all(reports)).set(this.#context.id, this.reportOn(name))
  }

  /** Like `poll`, but also records the deletions that a majority has confirmed. */
  async announce(name: string, options?: ExchangeOptions): Promise<Poll> {
    if (this.#replicas.get(name)?.isStopped) await this.change(name, (replica) => replica.readLog())
    const poll = await this.poll(name, options)
    await this.change(name, async (replica) => {
      const { record } = replica
      const deleted = record.deleted.map((tombstone) =>
        tombstone.isPending === true && findUnconfirmed(tombstone, poll) === null
          ? { ...latestView(tombstone, poll), isPending: undefined }
          : tombstone,
      )
      if (deleted.some((tombstone, at) => tombstone !== record.deleted[at]))
        await replica.save({ ...record, deleted })
      await replica.readLog()
    })
    return poll
  }

  /** Deletes or creates the replica if another process's report requires that. */
  async accept(name: string, report: Report): Promise<void> {
    // A restore takes long, and the sender must learn in the meantime that the name is in use.
    if (this.#recordOf(name).state === 'importing') return
    if (!this.#mayStayUnloaded(name, report)) await this.#awaitStart(name)
    const isCreated = await this.change(name, async (replica) => {
      await this.#applyEvidence(replica, report)
      replica.wakeIfNeeded(report)
      // The sender cannot join, so this replica's creation may need a repair.
      replica.needsPoll ||=
        hasNoWrites(replica.state) && hasEnded(report, replica.record.generation)
      return await this.#joinIfListed(replica, report)
    })
    if (isCreated) await this.#awaitStart(name)
  }

  /** Only a running replica can prove that the sender was removed. */
  #mayStayUnloaded(name: string, report: Report): boolean {
    const [own, theirs] = [this.#unloadedRecord(name)?.identity, liveView(report)]
    if (report.isPassive !== true || own === undefined) return false
    // A replica without entries knows no member that it could contact.
    if (report.replica?.last.index === 0) return false
    return theirs === undefined || String(membersOf(own)) === String(membersOf(theirs))
  }

  async #applyEvidence(replica: Replica<Group>, report: Report): Promise<void> {
    const find = (): GroupRecord | null =>
      applyEvidence(this.#context.id, replica.record, replica.report, report)
    // Each tombstone changes the record at most once, and so does the rest of the report.
    for (let left = report.deleted.length + 1; left > 0; left--) {
      await replica.readLog()
      const changed = find()
      if (changed === null) return
      if (changed.state !== 'gone') await replica.save(changed)
      else {
        if (replica.record.isRolledBack || report.rebuild) this.#replaced.add(replica.name)
        // The record must have the replica's final view.
        await replica.stopForDeletion()
        const final = find()
        await replica.discard(final?.state === 'gone' ? final : changed)
      }
    }
    await replica.readLog()
  }

  async #joinIfListed(replica: Replica<Group>, report: Report): Promise<boolean> {
    const { id, options, awaitedPeers } = this.#context
    const { record, isLive, view } = replica
    const generation = listedGeneration(id, record, report)
    const identity = liveView(report)
    if (generation < 0 || identity === undefined) return false
    if (isLive && generation <= record.generation && (!view || isSameGroup(view, identity)))
      return false
    if (record.isRolledBack || (isLive && view && isSuperseded(identity, view))) return false
    if (isLive || generation <= record.generation) {
      // A sender without entries may still start again with a later generation: see `findCreationRepair`.
      if (identity.cluster !== null || generation > record.generation)
        this.#noteObstacle(replica, generation)
      return false
    }
    const peers = reportedPeers(report)
    const isFounder = identity.cluster === null && (report.replica?.isInitial ?? true)
    const isBeingCreated =
      isFounder &&
      report.claims !== undefined &&
      !identity.voters.some((voter) => awaitedPeers().includes(processOf(voter)))
    // A new member starts as a learner, so an old copy may have forgotten a voter's replica. This applies
    // for as long as a label is set, because the other members may take any time to report it.
    const wasVoter = !isBeingCreated && identity.voters.includes(formatReplicaId(id, generation))
    const fields = {
      generation,
      state: 'live',
      identity,
      founders: isFounder ? peers : undefined,
      joinedTerm: identity.term,
      isRolledBack: (options.allowRollback && wasVoter) || undefined,
      predatesHost: report.predatesHost,
    } as const
    await replica.create(fields, [report])
    this.#replaced.delete(replica.name)
    replica.start({ contacts: peers })
    return true
  }

  #noteObstacle({ name, isLive }: Replica<Group>, generation: number): void {
    // A call in progress on this process, such as `create`, may still replace its replica.
    if (this.#claims.has(name)) return
    const hasWarned = this.#blocked.has(name)
    this.#blocked.set(name, generation)
    if (hasWarned) return
    const obstacle = isLive
      ? 'it has a replica of another group of this name. If that group is obsolete, delete it here'
      : 'an earlier group of this name has used the same node id here. Call move with this process as to'
    this.#context.warn(
      inGroup(name, `this process is a member, but cannot join, because ${obstacle}`),
      'GROUP_CONFLICT',
    )
  }

  /** Called once a name is free. The other group has paused without this process, and no longer contacts it. */
  joinIfBlocked(name: string): void {
    if (this.#blocked.delete(name)) this.#context.spawn(name, this.poll(name))
  }

  async #awaitStart(name: string): Promise<void> {
    const { shared, signal } = this.#context
    const replica = this.get(name)
    if (replica === undefined || !replica.isLive || replica.group !== null) return
    using waiting = new AbortScope(signal)
    const start = (): Promise<unknown> => Promise.allSettled([this.get(name)?.get()])
    // Replacing a process concerns all of its groups, which must not be loaded at the same time.
    const starting =
      replica.isUnloaded && !replica.isChanging
        ? new Promise((resolve) => shared.pacer.add(name, () => resolve(start()), true))
        : start()
    await Promise.race([starting, sleep(shared.environment, START_WAIT_MS, waiting.signal)])
  }

  /** Starts a replica that a peer needs. Returns null unless the replica is stored here, or blocked. */
  noteNeeded(name: string, generation: number, need: Need): 'loading' | 'failing' | null {
    const replica = this.get(name)
    if (!replica?.isLive || replica.record.generation !== generation)
      return this.#blocked.get(name) === generation ? 'failing' : null
    // An old copy counts as loading, because the other members must stay loaded to replace it.
    const state = replica.failure === null ? 'loading' : 'failing'
    if (replica.isStopped || replica.isStarted) return state
    if (need === 'now') replica.resume()
    else this.#context.shared.pacer.add(name, () => this.get(name)?.resume(), need === 'soon')
    return state
  }

  /** Handles a Raft message for a replica that is not running, or has not admitted it. */
  noteContact({ name, from, generation, hadEntries }: Contact): void {
    const { spawn, onRollback, options } = this.#context
    const replica = this.get(name)
    const record = this.#recordOf(name)
    if (replica?.isLive && generation === record.generation) {
      if (replica.member !== null) spawn(name, this.exchange(name, from))
      return
    }
    if (replica?.isChanging) return
    if (hadEntries && generation > record.generation && !options.allowRollback)
      onRollback(inGroup(name, 'its leader has replicated entries to it, but it has no replica'))
    else spawn(name, this.exchange(name, from))
  }
}
