/** The replicas of an embedded service with continuous backup, and their bucket. */
import type { EtcdClient } from '@coracle/etcd-client'
import { Auditor } from './auditor.ts'
import { Bucket } from './bucket.ts'
import type { Dependencies } from './dependencies.ts'
import { History } from './history.ts'
import { Service } from './service.ts'
import { ELECTION_MS, type World } from './world.ts'
import { Writers } from './writers.ts'

const CALL_TIMEOUT_MS = 3 * ELECTION_MS
const RETRY_MS = 300

export class Deployment implements Dependencies {
  readonly world: World
  readonly bucket: Bucket
  readonly addresses: readonly string[]
  readonly services: readonly Service[]
  readonly writers: Writers
  readonly auditor: Auditor
  history: History = new History()
  active: string | null = null
  readonly timelines: Map<string, History> = new Map()

  constructor(world: World) {
    this.world = world
    this.bucket = new Bucket(world)
    this.addresses = Array.from({ length: world.plan.members }, (_, at) => `m${at}`)
    this.services = this.addresses.map((address) => new Service(this, address))
    this.writers = new Writers(this)
    this.auditor = new Auditor(this)
  }

  async call<Result>(
    history: History,
    request: (client: EtcdClient) => Promise<Result>,
  ): Promise<Result | null> {
    const { clock, random } = this.world
    const client = random.pick(this.services).running?.client
    const response = client && this.history === history ? request(client).catch(() => null) : null
    const result = await Promise.race([response, clock.sleep(CALL_TIMEOUT_MS).then(() => null)])
    if (result !== null && this.history === history) return result
    await clock.sleep(RETRY_MS)
    return null
  }

  /** Waits until every replica runs, and is a voter. */
  untilHealthy(): Promise<void> {
    return this.world.eventually('every replica is a voter', () => {
      const nodes = this.services.flatMap(({ running }) => running?.node ?? [])
      const ids = nodes.map(({ id }) => id).sort()
      return (
        nodes.length === this.services.length &&
        nodes.every((node) => {
          const { membership, membershipIndex, commitIndex } = node.status()
          return (
            membershipIndex <= commitIndex &&
            membership.outgoing.length === 0 &&
            membership.voters.toSorted().join() === ids.join()
          )
        })
      )
    })
  }

  /** Waits until all writes are acknowledged and reported as saved. Returns the timeline. */
  async untilSaved(): Promise<string | null> {
    let timeline: string | null = null
    await this.world.eventually('all writes are acknowledged', () => this.writers.isIdle)
    await this.world.eventually('the backup is up to date', async () => {
      await this.world.clock.sleep(this.world.plan.intervalMs / 2)
      return (timeline = await this.auditor.checkStatus()) !== null
    })
    return timeline
  }
}
