import { type Platform, type RunningBackup, startBackup } from '@coracle/backup'
import { type LogEvent, restoreSnapshot, type RunningMember, startMember } from '@coracle/cluster'
import { Forwarding } from '@coracle/embedded'
import { type ClusteredServer, startClusteredServer } from '@coracle/etcd-api'
import type { EtcdClient } from '@coracle/etcd-client'
import { clientOver } from '@coracle/etcd-client/carrier'
import {
  encodeSnapshot,
  type KvContents,
  type KvResult,
  kvStateMachine,
} from '@coracle/kv-state-machine'
import { type Environment, type RaftNode, runAfter } from '@coracle/raft-core'
import { steadyEnvironment } from '@coracle/simulator/world'
import { SimulatedHost } from '../harness/host.ts'
import type { Process } from '../harness/process.ts'
import { ARCHIVE } from './bucket.ts'
import type { Dependencies } from './dependencies.ts'
import { createPlatform, drawBytes } from './platform.ts'
import { ELECTION_MS, TICK_MS, type World } from './world.ts'

type Server = ClusteredServer<RunningMember<KvResult>>

interface Running {
  readonly node: RaftNode<KvResult>
  readonly client: EtcdClient
  readonly shutDown: () => void
}

/** A replica of an embedded service: a member, its etcd API and a backup agent in one process. */
export class Service extends SimulatedHost<Running, World> {
  readonly #deployment: Dependencies

  constructor(deployment: Dependencies, address: string) {
    super(deployment.world, address)
    this.#deployment = deployment
    // The address is a host name, so that DNS faults affect it.
    this.world.network.dns.records.set(address, () => [address])
  }

  start(): void {
    if (this.isUp) return
    this.launch({
      main: (process, ready) => this.#serve(process, ready),
      exited: (cause) =>
        cause instanceof Error &&
        this.world.violated('no unexpected stop', `${this.address} stopped: ${String(cause)}`),
    })
  }

  async close(): Promise<void> {
    if (this.running === null) return this.crash()
    this.running.shutDown()
    await this.world.eventually(`${this.address} has exited`, () => !this.isUp)
  }

  /** Writes the first state of a new cluster to the empty disk. */
  async restore(contents: KvContents): Promise<void> {
    const environment = steadyEnvironment(this.world.clock, this.world.random)
    const options = { storage: this.disk.open(), environment }
    await restoreSnapshot({ term: 1, index: 1 }, encodeSnapshot(contents), options)
  }

  /** Starts and stops the components in the same order as `@coracle/embedded`. */
  async #serve(process: Process, ready: (running: Running) => void): Promise<unknown> {
    const server = await this.#startServer(process)
    const { member } = server
    const client = this.#connect(server, process.environment)
    const agent = await this.#startAgent(client, process.environment)
    const shutdown = new Promise<null>((resolve) =>
      ready({ node: member.node, client, shutDown: () => resolve(null) }),
    )
    const cause = await Promise.race([shutdown, agent.stopped, member.stopped])
    await Promise.all([member.retire?.(), agent.close().then(() => client.close())])
    await server.close()
    return cause
  }

  async #startServer(process: Process): Promise<Server> {
    const { address, environment } = process
    const forwarding = new Forwarding()
    const server = await startClusteredServer({
      environment,
      cluster: (parts) =>
        startMember({
          ...parts,
          address,
          founders: this.#deployment.addresses,
          storage: this.disk.open(),
          network: forwarding.wrapNetwork(process.clusterNetwork()),
          environment,
          tickMs: TICK_MS,
          electionTicks: ELECTION_MS / TICK_MS,
          snapshotEntries: this.world.plan.snapshotEntries,
          keepEntries: 10,
          log: (event) => this.#log(event),
        }),
      parts: {
        name: address,
        stateMachine: kvStateMachine(),
        forward: forwarding.forward,
        waitForMajority: true,
        statistics: false,
      },
    })
    forwarding.server = server
    return server
  }

  #connect({ carrier }: Server, environment: Environment): EtcdClient {
    return clientOver(carrier, {
      environment: {
        ...environment,
        // The client cancels each of its timers when the timer first fires.
        every: (ms, action) => runAfter(environment, ms, action),
        randomBytes: (length) => drawBytes(this.world.random, length),
      },
    })
  }

  #startAgent(client: EtcdClient, environment: Environment): Promise<RunningBackup> {
    const { random, plan, timeOfDay } = this.world
    const { intervalMs, fullIntervalMs, keepMs, fileBytes } = plan
    const clock: Platform['clock'] = {
      ...environment,
      timeOfDay,
      after: (ms, action) => runAfter(environment, ms, action),
    }
    const store = this.#deployment.bucket.connect(this.address, clock)
    return startBackup(client, {
      to: ARCHIVE,
      intervalMs,
      fullIntervalMs,
      keepMs,
      verifyIntervalMs: 2 * intervalMs,
      log: (event) => this.#log(event),
      platform: createPlatform({ clock, random, store, fileBytes }),
    })
  }

  #log({ type, message, fields }: LogEvent): void {
    const { timelines, history } = this.#deployment
    this.world.record(`event: ${type}`, `${this.address}: ${message}`)
    if (type !== 'backup-working') return
    timelines.set(String(fields?.['timeline']), history)
    this.#deployment.active = this.address
  }
}
