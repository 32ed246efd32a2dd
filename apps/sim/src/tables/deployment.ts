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
import { SerializabilityChecker, PREFIX } from './serializability-checker.ts'
import { type Dependencies, Service } from './service.ts'
import type { World } from './world.ts'

/** A backup, and the revision at which the database was last cleared before the backup. */
interface SavedBackup {
  readonly backup: Backup
  readonly clearedAt: number
}

export class Deployment implements Dependencies {
  readonly world: World
  readonly cluster: VirtualCluster
  readonly checker: SerializabilityChecker
  readonly services: Service[] = []
  readonly #backups: SavedBackup[] = []
  #clearedAt = 0
  #hasCallers = true

  constructor(world: World, cluster: VirtualCluster) {
    this.world = world
    this.cluster = cluster
    this.checker = new SerializabilityChecker(world)
  }

  /**
   * Starts the cluster and the application processes. Also takes a backup before the secondary
   * indexes are built.
   */
  static async start(world: World): Promise<Deployment> {
    const deployment = new Deployment(world, await VirtualCluster.start(world, world.plan.members))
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

  stopCallers(): void {
    this.#hasCallers = false
  }

  /** Returns the revisions written since the database was last cleared. */
  async readHistory(): Promise<readonly Revision[]> {
    return (await this.cluster.readHistory()).slice(this.#clearedAt)
  }

  async backUp(): Promise<SavedBackup> {
    const saved = { backup: await this.cluster.backUp(), clearedAt: this.#clearedAt }
    this.#backups.push(saved)
    return saved
  }

  async restore(
    { backup, clearedAt }: SavedBackup = this.world.random.pick(this.#backups),
  ): Promise<void> {
    const lostAt = this.checker.mark()
    this.checker.check((await this.cluster.stop()).slice(this.#clearedAt), lostAt)
    await this.cluster.restore(backup)
    this.#clearedAt = clearedAt
    this.checker.beginTimeline(backup.history.slice(clearedAt))
  }

  /** Deletes all data in the database. */
  async empty(): Promise<void> {
    const requestedAt = this.checker.mark()
    const { revision } = await this.cluster.admin.client.delete({ prefix: PREFIX })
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
      await clock.sleep(random.exponential(5 * plan.callers))
    }
  }
}
