import type { Platform } from '@coracle/backup/internal'
import type { LogEvent, Member } from '@coracle/cluster'
import { type EmbeddedBackupOptions, startEmbedded } from '@coracle/embedded'
import type { EtcdClient } from '@coracle/etcd-client'
import { type KvResult, kvStateMachine } from '@coracle/kv-state-machine'
import type { Environment, RaftNode } from '@coracle/raft-core'
import { runAfter } from '@coracle/raft-core/internal'
import { SimulatedHost } from '../harness/host.ts'
import type { Process } from '../harness/process.ts'
import { ARCHIVE } from './bucket.ts'
import type { Dependencies } from './dependencies.ts'
import { createPlatform, drawBytes } from './platform.ts'
import { ELECTION_MS, TICK_MS, type World } from './world.ts'

interface Running {
  readonly node: RaftNode<KvResult>
  readonly member: Pick<Member<KvResult>, 'health'>
  readonly client: EtcdClient
  readonly shutDown: () => void
}

/** A replica of an embedded service: a member, its etcd API and a backup agent in one process. */
export class Service extends SimulatedHost<Running, World> {
  /** The `keyFile` option of the next process. */
  nextKeyFile: string | undefined
  #keyFile: string | undefined
  readonly #deployment: Dependencies

  constructor(deployment: Dependencies, address: string) {
    super(deployment.world, address)
    this.#deployment = deployment
    this.nextKeyFile = this.world.plan.keyFile
    // The address is a host name, so that DNS faults affect it.
    this.world.network.dns.records.set(address, () => [address])
  }

  start(): void {
    if (this.isUp) return
    this.#keyFile = this.nextKeyFile
    this.launch({
      main: (process, ready) => this.#serve(process, ready),
      exited: (cause) =>
        cause instanceof Error &&
        this.world.violated('no unexpected stop', `${this.address} stopped: ${String(cause)}`),
    })
  }

  async close(): Promise<void> {
    if (this.running === null) return this.crash()
    const { process } = this
    this.running.shutDown()
    await this.world.eventually(`${this.address} has exited`, () => this.process !== process)
  }

  async #serve(process: Process, ready: (running: Running) => void): Promise<unknown> {
    const { random, plan } = this.world
    const { address } = process
    const randomBytes = (length: number): Buffer => drawBytes(random, length)
    const environment = { ...process.environment, randomBytes }
    const { client, member, close } = await startEmbedded({
      address,
      founders: this.#deployment.addresses,
      location: '/data',
      network: process.clusterNetwork(),
      tickMs: TICK_MS,
      electionTicks: ELECTION_MS / TICK_MS,
      snapshotEntries: plan.snapshotEntries,
      keepEntries: 10,
      autoCompaction: null,
      backup: this.#backupOptions(environment),
      log: (event) => this.#log(event),
      platform: {
        environment,
        selectLog: async () => ({ storage: this.disk.open() }),
        openKeys: () => ({ stateMachine: kvStateMachine(), async [Symbol.asyncDispose]() {} }),
      },
    })
    ready({ node: member.node, member, client, shutDown: () => this.world.spawn(close()) })
    const cause = await member.stopped
    await close()
    return cause
  }

  #backupOptions(environment: Environment): EmbeddedBackupOptions {
    const { random, plan } = this.world
    const { intervalMs, fullIntervalMs, keepMs, fileBytes } = plan
    const clock: Platform['clock'] = {
      ...environment,
      timeOfDay: () => this.#deployment.clocks.read(this.address),
      after: (ms, action) => runAfter(environment, ms, action),
    }
    const store = this.#deployment.bucket.connect(this.address, clock)
    return {
      to: ARCHIVE,
      keyFile: this.#keyFile,
      intervalMs,
      fullIntervalMs,
      keepMs,
      verifyIntervalMs: 2 * intervalMs,
      platform: createPlatform({ clock, random, store, fileBytes }),
    }
  }

  #log({ type, message, fields }: LogEvent): void {
    const { timelines, history } = this.#deployment
    this.world.record(`event: ${type}`, `${this.address}: ${message}`)
    const hasWrongKey = this.#keyFile !== this.world.plan.keyFile
    if (type === 'backup-stopped' && !hasWrongKey)
      this.world.violated('no unexpected stop', `${this.address}: ${message}`)
    if (type !== 'backup-working') return
    if (hasWrongKey) this.world.violated('one key', `${this.address} backs up with a wrong key`)
    timelines.set(String(fields?.['timeline']), history)
    this.#deployment.active = this.address
  }
}
