/** The replicas of an embedded service with continuous backup, and their bucket. */
import type { EtcdClient, Operation } from '@coracle/etcd-client'
import { Invariants } from '../harness/invariants.ts'
import { Auditor } from './auditor.ts'
import { Bucket } from './bucket.ts'
import type { Dependencies } from './dependencies.ts'
import { APPLIED, History, listApplied } from './history.ts'
import { Leases } from './leases.ts'
import { Service } from './service.ts'
import { Users } from './users.ts'
import { WallClocks } from './wall-clocks.ts'
import { ELECTION_MS, type World } from './world.ts'
import { Writers } from './writers.ts'

const CALL_TIMEOUT_MS = 3 * ELECTION_MS
const RETRY_MS = 300

export class Deployment implements Dependencies {
  readonly world: World
  readonly bucket: Bucket
  readonly clocks: WallClocks
  readonly addresses: readonly string[]
  readonly services: readonly Service[]
  readonly invariants: Invariants<Service>
  readonly writers: Writers
  readonly leases: Leases
  readonly users: Users
  readonly auditor: Auditor
  history: History = new History()
  active: string | null = null
  readonly timelines: Map<string, History> = new Map()

  constructor(world: World) {
    this.world = world
    this.addresses = Array.from({ length: world.plan.members }, (_, at) => `m${at}`)
    this.clocks = new WallClocks(world, this.addresses)
    this.bucket = new Bucket(world, this.clocks)
    this.services = this.addresses.map((address) => new Service(this, address))
    this.invariants = new Invariants(world, {
      hosts: () => this.services,
      leaderView({ running }) {
        if (running?.node.status().role !== 'leader') return null
        const { isReady, clusterId } = running.member.health()
        return isReady ? { ...running.node.status(), clusterId } : null
      },
      write: async ({ running }, write) =>
        !!(await running?.client.put(`${APPLIED}${write}`, '').catch(() => null)),
      async read({ running }) {
        const read = await running?.client.range({ prefix: APPLIED }).catch(() => null)
        const pairs = read?.pairs.toSorted((a, b) => a.createRevision - b.createRevision)
        return pairs ? listApplied(pairs.map(({ keyText }) => keyText)) : null
      },
    })
    this.writers = new Writers(this)
    this.leases = new Leases(this)
    this.users = new Users(this)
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

  async write(operation: Operation): Promise<void> {
    await this.invariants.track(async (write) => {
      const success = [operation, { put: `${APPLIED}${write}`, value: '' }]
      return (await this.call(this.history, (client) => client.txn({ success }))) !== null
    })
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
