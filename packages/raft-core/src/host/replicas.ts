import type { CatalogEntry } from '../contracts/group-catalog.ts'
import { RaftError } from '../errors.ts'
import type { Contact } from '../groups/dispatcher.ts'
import { formatReplicaId, parseReplicaId, processOf } from '../groups/replica-id.ts'
import { bootstrapMembership, type NodeId } from '../types.ts'
import { AbortScope, sleep } from '../waiting.ts'
import { inGroup } from '../warnings.ts'
import type { HostContext } from './context.ts'
import type { HostedGroup } from './contract.ts'
import { findCreationRepair, hasEnded } from './name-reuse.ts'
import { Replica } from './replica.ts'
import {
  asRemoved,
  findEnd,
  findInvitation,
  findUnconfirmed,
  type GroupRecord,
  identityOf,
  isBlank,
  NO_RECORD,
  type Report,
  type Survey,
} from './reports.ts'
import type { Requests } from './requests.ts'

/** How long a report waits for its replica to start, which shows the replica's members. */
const START_WAIT_MS = 1_000
/** A replica asks the other processes about its group after this many checks without a leader. */
const FIRST_INQUIRY = 3
const MAX_INQUIRY_INTERVAL = 64
const MAX_INQUIRIES_PER_CHECK = 100

/** The replicas of a process. Keeps them consistent with what the other processes report. */
export class Replicas<Group extends HostedGroup> {
  readonly #context: HostContext<Group>
  readonly #requests: Requests
  readonly #replicas = new Map<string, Replica<Group>>()
  /** The records of the names without a replica, which need no work and much less memory. */
  readonly #ended = new Map<string, GroupRecord>()
  /** The names for which the host has warned that it cannot join. */
  readonly #warned = new Set<string>()
  /** For each replica that must ask around, the number of checks so far, and that of its next inquiry. */
  readonly #inquiries = new Map<Replica<Group>, { checks: number; due: number }>()

  constructor(context: HostContext<Group>, requests: Requests, entries: readonly CatalogEntry[]) {
    this.#context = context
    this.#requests = requests
    for (const entry of entries) {
      const { name, hasStorage } = entry
      const record = recordOf(entry)
      if (hasStorage || record.isDeleting)
        this.#replicas.set(name, new Replica(context, name, record, hasStorage))
      else this.#ended.set(name, record)
    }
  }

  get(name: string): Replica<Group> | undefined {
    return this.#replicas.get(name)
  }

  values(): Iterable<Replica<Group>> {
    return this.#replicas.values()
  }

  /** Changes a replica exclusively. */
  async change<Value>(
    name: string,
    work: (replica: Replica<Group>) => Promise<Value>,
  ): Promise<Value> {
    const replica =
      this.#replicas.get(name) ?? new Replica(this.#context, name, this.#recordOf(name), false)
    this.#replicas.set(name, replica)
    try {
      return await replica.change(() => work(replica))
    } finally {
      this.#forgetIfEnded(replica)
    }
  }

  #forgetIfEnded(replica: Replica<Group>): void {
    const { name, record, hasStorage, isChanging } = replica
    if (hasStorage || isChanging || record.isDeleting || this.#replicas.get(name) !== replica)
      return
    this.#replicas.delete(name)
    this.#inquiries.delete(replica)
    if (record !== NO_RECORD) this.#ended.set(name, record)
  }

  #recordOf(name: string): GroupRecord {
    return this.#replicas.get(name)?.record ?? this.#ended.get(name) ?? NO_RECORD
  }

  reportOn(name: string): Report {
    return { ...this.#recordOf(name), replica: this.#replicas.get(name)?.state ?? null }
  }

  isWithoutHost(process: NodeId): boolean {
    return this.#requests.isWithoutHost(process)
  }

  /** Throws unless the processes of these members can all run them. */
  checkGenerations(ids: readonly NodeId[]): void {
    const outdated = ids.map(processOf).find((process) => this.#requests.isWithoutHost(process))
    if (outdated === undefined || ids.every((id) => parseReplicaId(id).generation === 0)) return
    throw new RaftError(
      'MEMBERSHIP_CHANGE_REFUSED',
      'a process can have a second replica of a group only if all its members run a group host ' +
        `of release 0.8 or later, and ${outdated} does not; nothing was changed`,
    )
  }

  /** Exchanges reports with a process. Resolves with its report, or null if it does not reply. */
  async exchange(name: string, process: NodeId): Promise<Report | null> {
    const report = await this.#requests.call(process, 'exchange', name, this.reportOn(name))
    if (report !== null) await this.accept(name, report)
    return report
  }

  /** Exchanges reports with all other processes. The result also has this process's report. */
  async survey(name: string): Promise<Survey> {
    const others = this.#context.peers().filter(({ id }) => id !== this.#context.id)
    const reports = others.map(async ({ id }) => [id, await this.exchange(name, id)] as const)
    return new Map(await Promise.all(reports)).set(this.#context.id, this.reportOn(name))
  }

  /** Deletes or creates the replica if another process's report requires that. */
  async accept(name: string, report: Report): Promise<void> {
    const { id } = this.#context
    // A restore takes long, and the sender must learn in the meantime that the name is in use.
    if (this.#recordOf(name).state === 'importing') return
    await this.#awaitStart(name)
    await this.change(name, async (replica) => {
      const end = findEnd(id, replica, report)
      if (end !== null) await replica.discard(end)
      const { record, isLive } = replica
      // The sender cannot join, so this replica's creation may need a repair.
      const inquiry = this.#inquiries.get(replica)
      if (inquiry && isBlank(replica.state) && hasEnded(report, record.generation))
        inquiry.due = Math.min(inquiry.due, inquiry.checks + FIRST_INQUIRY)
      const generation = findInvitation(id, record, report)
      if (generation < 0 || report.replica === null) return
      if (isLive && generation <= record.generation) return
      // A blank sender may still start again with a later generation: see `findCreationRepair`.
      if (!isLive && generation <= record.generation && isBlank(report.replica)) return
      if (isLive || generation <= record.generation) return this.#warnOfObstacle(replica)
      const { peers, isInitial, identity } = report.replica
      await replica.create(
        {
          generation,
          state: 'live',
          identity,
          predatesHost: report.predatesHost,
        },
        [report],
      )
      const isBootstrapping = isInitial && identity.cluster === null
      replica.start(
        isBootstrapping ? { membership: bootstrapMembership(peers) } : { contacts: peers },
      )
    })
    await this.#awaitStart(name)
  }

  #warnOfObstacle({ name, isLive }: Replica<Group>): void {
    if (this.#warned.has(name)) return
    this.#warned.add(name)
    const obstacle = isLive
      ? 'it has a replica of an earlier group of this name. If that group is obsolete, delete it here'
      : 'an earlier group of this name has used the same node id here. Call move with this process as to'
    this.#context.warn(
      inGroup(name, `this process is a member, but cannot join, because ${obstacle}`),
    )
  }

  async #awaitStart(name: string): Promise<void> {
    const { shared, signal } = this.#context
    const replica = this.#replicas.get(name)
    if (replica === undefined || !replica.isLive || replica.group !== null) return
    using waiting = new AbortScope(signal)
    const starting = Promise.allSettled([replica.get()])
    await Promise.race([starting, sleep(shared.environment, START_WAIT_MS, waiting.signal)])
  }

  /** Handles a Raft message for a replica that is not running. */
  noteContact({ name, from, generation, mayCreate, hadEntries }: Contact): void {
    const { shared, spawn, onRollback } = this.#context
    const replica = this.#replicas.get(name)
    const record = this.#recordOf(name)
    if (replica?.isLive && generation === record.generation) {
      if (replica.failure === null) shared.pacer.add(name, () => replica.resume(), true)
    } else if (hadEntries && generation > record.generation && !replica?.isChanging)
      onRollback(inGroup(name, 'its leader has replicated entries to it, but it has no replica'))
    else if (replica?.isChanging) return
    else if (!this.#requests.isWithoutHost(from)) spawn(name, this.exchange(name, from))
    // Without a host, the sender cannot check this directory, so its message must rule out earlier votes.
    else if (mayCreate && generation === 0) spawn(name, this.#join(name))
  }

  #join(name: string): Promise<void> {
    return this.change(name, async (replica) => {
      if (replica.record.generation >= 0) return
      await replica.create({ generation: 0, state: 'live', predatesHost: true })
      replica.start()
    })
  }

  /**
   * Called at regular intervals. A replica without a leader asks every process whether it was removed or
   * its group was deleted, because its former members may all have left. An unconfirmed deletion is
   * announced in the same way.
   */
  check(): void {
    const { spawn } = this.#context
    let inquiries = 0
    for (const replica of this.#replicas.values()) {
      const { name, isLive, failure, member, record } = replica
      if (replica.hasOutdatedRecord && !replica.isChanging)
        spawn(
          name,
          replica.change(() => replica.saveIdentity()),
        )
      if (!(isLive ? failure !== null || member?.raft.leader === null : record.isDeleting)) {
        this.#inquiries.delete(replica)
        this.#forgetIfEnded(replica)
        continue
      }
      const wait = this.#inquiries.get(replica) ?? { checks: 0, due: FIRST_INQUIRY }
      this.#inquiries.set(replica, wait)
      if (++wait.checks < wait.due || inquiries++ >= MAX_INQUIRIES_PER_CHECK) continue
      wait.due = wait.checks + Math.min(wait.checks, MAX_INQUIRY_INTERVAL)
      spawn(name, this.#inquire(name))
    }
  }

  async #inquire(name: string): Promise<void> {
    const survey = await this.announce(name)
    await this.change(name, (replica) => this.#repairCreation(replica, survey))
  }

  async #repairCreation(replica: Replica<Group>, survey: Survey): Promise<void> {
    const { name, state, record } = replica
    const repair = state && findCreationRepair(replica.id, state, survey)
    if (state === null || repair === null) return
    const warn = (why: string): void =>
      this.#context.warn(
        inGroup(name, `an earlier create on this process had no effect, because ${why}`),
      )
    if (repair.type === 'abandon') {
      await replica.discard(asRemoved(record))
      return warn(`another group of this name exists on ${repair.existsOn}`)
    }
    const { generation } = repair
    const rename = (id: NodeId): NodeId => formatReplicaId(processOf(id), generation)
    const membership = bootstrapMembership(
      state.peers.map((peer) => ({ ...peer, id: rename(peer.id) })),
    )
    this.checkGenerations(membership.voters)
    await replica.discard(asRemoved(record))
    if (replica.hasStorage) return warn('its replica could not be replaced. Call create again')
    const identity = identityOf(rename(replica.id), membership, { cluster: null, term: 0 })
    await replica.create({ generation, state: 'live', identity }, survey.values())
    replica.start({ membership })
  }

  /** Like `survey`, but also records that a majority has confirmed a deletion. */
  async announce(name: string): Promise<Survey> {
    const survey = await this.survey(name)
    await this.change(name, async (replica) => {
      const { record } = replica
      const group = record.isDeleting ? record.deleted.at(-1) : undefined
      if (group && findUnconfirmed(group, survey) === null)
        await replica.save({ ...record, isDeleting: false })
    })
    return survey
  }
}

/** A group that was created or deleted without a host has no record, and generation 0. */
function recordOf({ record, hasStorage }: CatalogEntry): GroupRecord {
  const stored = JSON.parse(record ?? '{}') as Partial<GroupRecord>
  const known: GroupRecord = {
    generation: 0,
    state: 'live',
    deleted: [],
    predatesHost: record === null,
    ...stored,
  }
  return hasStorage ? known : { ...known, state: 'gone' }
}
