/** A simulated deployment of application processes and their cluster. */
import {
  type Backup,
  FILL,
  newRow,
  randomSteps,
  type Revision,
  type Step,
  VirtualCluster,
} from '@coracle/test-fixtures/tables'
import { Faults } from '../harness/faults.ts'
import { Invariants } from '../harness/invariants.ts'
import { Cluster, type Host } from './cluster.ts'
import { SerializabilityChecker, PREFIX } from './serializability-checker.ts'
import { type Dependencies, Service } from './service.ts'
import type { World } from './world.ts'
import { Writes } from './writes.ts'

const CALL_INTERVAL_MS = 5

/** A backup, and the revision at which the database was last cleared before the backup. */
interface SavedBackup {
  readonly backup: Backup
  readonly clearedAt: number
  /** The writes that were acknowledged before the backup. */
  readonly writes: readonly number[]
}

export class Deployment implements Dependencies {
  readonly world: World
  readonly cluster: VirtualCluster<Cluster>
  readonly writes: Writes
  readonly invariants: Invariants<Host>
  readonly checker: SerializabilityChecker
  readonly services: Service[] = []
  readonly #backups: SavedBackup[] = []
  readonly #faults: Faults<Host>
  #clearedAt = 0
  /** The mean pause between the calls of one process. */
  #callIntervalMs = CALL_INTERVAL_MS
  #hasCallers = true

  constructor(world: World) {
    const hosts = (): readonly Host[] => this.cluster.running?.hosts ?? []
    this.world = world
    this.cluster = new VirtualCluster(world, () => Cluster.start(world))
    this.writes = new Writes(hosts)
    this.invariants = new Invariants(world, this.writes)
    this.#faults = new Faults(world, {
      hosts,
      start: (host) => host.isUp || host.start(),
      maxTimeouts: 4,
      extra: {
        'a process is disconnected': (_, ms) => this.disconnectService(ms),
      },
    })
    this.checker = new SerializabilityChecker(world)
  }

  /**
   * Starts the cluster and the application processes. Also takes a backup before the secondary
   * indexes are built.
   */
  static async start(world: World): Promise<Deployment> {
    const deployment = new Deployment(world)
    await deployment.cluster.restore({ history: [], leases: new Map() })
    const earlier = new Service(deployment, 1, { hasIndexes: false })
    await earlier.call([...FILL, { type: 'put', key: 23, row: newRow(100, 'blue', 3) }])
    await deployment.backUp()
    await earlier.db.close()
    await Promise.all(world.plan.delaysMs.map((_, at) => deployment.startService(at)))
    return deployment
  }

  async startService(at: number): Promise<void> {
    const { plan } = this.world
    const service = new Service(this, plan.delaysMs[at] as number)
    await service.start()
    service.link.faults = plan.faults
    this.services[at] = service
    for (let count = 0; count < plan.callers; count++) this.world.spawn(this.#keepCalling(service))
  }

  disconnectService(ms: number): Promise<void> {
    const { random } = this.world
    return random.pick(this.services).disconnect(random.pick(['refused', 'silent']), ms)
  }

  /** Injects overlapping faults into the members. Resolves when all of them serve again. */
  async combineFaults(): Promise<void> {
    const { world } = this
    // These faults last for many transactions, so reduce the load to keep the run short.
    this.#callIntervalMs = 8 * CALL_INTERVAL_MS
    const duration = (): Promise<void> => world.sleepTimeouts(2 * world.random.next())
    await Promise.all([this.#faults.inject(), this.#faults.during(duration, 0.7)])
    await this.cluster.admin.untilServing()
    await this.invariants.checkProgress()
    this.#callIntervalMs = CALL_INTERVAL_MS
  }

  stopCallers(): void {
    this.#hasCallers = false
  }

  /** Returns the revisions written since the database was last cleared. */
  async readHistory(): Promise<readonly Revision[]> {
    return (await this.cluster.readHistory()).slice(this.#clearedAt)
  }

  async backUp(): Promise<SavedBackup> {
    const writes = this.invariants.acknowledged
    const saved = { backup: await this.cluster.backUp(), clearedAt: this.#clearedAt, writes }
    this.#backups.push(saved)
    return saved
  }

  async restore(
    { backup, clearedAt, writes }: SavedBackup = this.world.random.pick(this.#backups),
  ): Promise<void> {
    const lostAt = this.checker.mark()
    this.checker.check((await this.cluster.stop()).slice(this.#clearedAt), lostAt)
    this.invariants.confirmLoss(writes)
    await this.cluster.restore(backup)
    this.#clearedAt = clearedAt
    this.checker.beginTimeline(backup.history.slice(clearedAt))
  }

  /** Deletes all data in the database. */
  async empty(): Promise<void> {
    const requestedAt = this.checker.mark()
    this.writes.isClearing = true
    const { revision } = await this.cluster.admin.client.delete({ prefix: PREFIX })
    this.invariants.confirmLoss([])
    this.writes.isClearing = false
    this.checker.check(
      (await this.cluster.readHistory()).slice(this.#clearedAt, revision - 1),
      requestedAt,
    )
    this.#clearedAt = revision - 1
    this.checker.beginTimeline([])
  }

  async #keepCalling(service: Service): Promise<void> {
    const { clock, random, below, plan } = this.world
    while (this.#hasCallers && service.link.isAlive) {
      const steps: Step[] = randomSteps(below)
      const waitMs = random.whole(1, 100)
      await service.call(
        steps,
        random.pick([{}, {}, {}, {}, {}, {}, { timeoutMs: waitMs }, { abortMs: waitMs }]),
      )
      await clock.sleep(random.exponential(this.#callIntervalMs * plan.callers))
    }
  }
}
