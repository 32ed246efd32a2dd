import type { CatalogEntry } from '../contracts/group-catalog.ts'
import type { Contact } from '../groups/dispatcher.ts'
import { bootstrapMembership, type NodeId } from '../types.ts'
import { AbortScope, sleep } from '../waiting.ts'
import { inGroup } from '../warnings.ts'
import type { HostContext } from './context.ts'
import type { HostedGroup } from './contract.ts'
import { Replica } from './replica.ts'
import { findEnd, findInvitation, type GroupRecord, NO_RECORD, type Report } from './reports.ts'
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
  /** For each replica without a leader, the number of checks so far, and that of its next inquiry. */
  readonly #leaderless = new Map<Replica<Group>, { checks: number; due: number }>()

  constructor(context: HostContext<Group>, requests: Requests, entries: readonly CatalogEntry[]) {
    this.#context = context
    this.#requests = requests
    for (const entry of entries)
      this.#replicas.set(
        entry.name,
        new Replica(context, entry.name, recordOf(entry), entry.hasStorage),
      )
  }

  get(name: string): Replica<Group> | undefined {
    return this.#replicas.get(name)
  }

  values(): Iterable<Replica<Group>> {
    return this.#replicas.values()
  }

  /** Changes a replica exclusively. A name that remains unused is not remembered. */
  async change<Value>(
    name: string,
    work: (replica: Replica<Group>) => Promise<Value>,
  ): Promise<Value> {
    const replica = this.#replicas.get(name) ?? new Replica(this.#context, name, NO_RECORD, false)
    this.#replicas.set(name, replica)
    try {
      return await replica.change(() => work(replica))
    } finally {
      if (replica.record === NO_RECORD && !replica.isChanging) this.#replicas.delete(name)
    }
  }

  reportOn(name: string): Report {
    return this.#replicas.get(name)?.report ?? { ...NO_RECORD, replica: null }
  }

  /** Exchanges reports with a process. Resolves with its report, or null if it does not reply. */
  async exchange(name: string, process: NodeId): Promise<Report | null> {
    const report = await this.#requests.call(process, 'exchange', name, this.reportOn(name))
    if (report !== null) await this.accept(name, report)
    return report
  }

  /** Exchanges reports with all other processes. */
  async survey(name: string): Promise<ReadonlyMap<NodeId, Report | null>> {
    const others = this.#context.peers().filter(({ id }) => id !== this.#context.id)
    const reports = others.map(async ({ id }) => [id, await this.exchange(name, id)] as const)
    return new Map(await Promise.all(reports))
  }

  /** Deletes or creates the replica if another process's report requires that. */
  async accept(name: string, report: Report): Promise<void> {
    const { id } = this.#context
    await this.#awaitStart(name)
    await this.change(name, async (replica) => {
      const end = findEnd(id, { record: replica.record, own: replica.identity }, report)
      if (end !== null) await replica.discard(end)
      const generation = findInvitation(id, replica.record, report)
      if (generation === null || report.replica === null) return
      const { peers, isInitial, identity } = report.replica
      const isBootstrapping = isInitial && identity.cluster === null
      await replica.create(generation, 'live')
      void replica.start(
        isBootstrapping ? { membership: bootstrapMembership(peers) } : { contacts: peers },
      )
    })
    await this.#awaitStart(name)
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
    const record = replica?.record ?? NO_RECORD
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
      await replica.create(0, 'live')
      void replica.start()
    })
  }

  /**
   * Lets a replica without a leader find out whether it was removed, or its group was deleted. Its former
   * members may all have left, so it asks every process. Called at regular intervals.
   */
  checkLeaders(): void {
    let inquiries = 0
    for (const replica of this.#replicas.values()) {
      const isLeaderless = replica.failure !== null || replica.member?.raft.leader === null
      if (!replica.isLive || !isLeaderless) {
        this.#leaderless.delete(replica)
        continue
      }
      const wait = this.#leaderless.get(replica) ?? { checks: 0, due: FIRST_INQUIRY }
      this.#leaderless.set(replica, wait)
      if (++wait.checks < wait.due || inquiries++ >= MAX_INQUIRIES_PER_CHECK) continue
      wait.due = wait.checks + Math.min(wait.checks, MAX_INQUIRY_INTERVAL)
      this.#context.spawn(replica.name, this.survey(replica.name))
    }
  }
}

/** A group that was created or deleted without a host has no record, and generation 0. */
function recordOf({ record, hasStorage }: CatalogEntry): GroupRecord {
  const stored = JSON.parse(record ?? '{}') as Partial<GroupRecord>
  const known: GroupRecord = { generation: 0, state: 'live', deleted: [], ...stored }
  return hasStorage ? known : { ...known, state: 'gone' }
}
