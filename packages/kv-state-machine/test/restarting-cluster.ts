/** Stores in virtual time that can restart, each with its own wall clock. */
import { type MemoryDisk, memoryDisk } from '@coracle/storage-memory'
import { virtualWorld } from '@coracle/test-clock'
import { memoryNetwork } from '@coracle/transport-memory'
import { onTestFinished } from 'vitest'
import {
  type KvStateMachine,
  kvStateMachine,
  type KvStore,
  type StartKvStoreOptions,
  startKvStore,
} from '../src/index.ts'

export const HOUR_MS = 3_600_000

interface Member {
  readonly kv: KvStore
  readonly stateMachine: KvStateMachine
  stop(): Promise<void>
}

type Options = Partial<Omit<StartKvStoreOptions, 'stateMachine'>>

export class RestartingCluster {
  readonly network: ReturnType<typeof memoryNetwork>
  readonly disks: Map<string, MemoryDisk> = new Map()
  /** How far each member's wall clock is ahead. */
  readonly clockErrorMs: Record<string, number> = {}
  /** The codes of all members' warnings. */
  readonly warnings: string[] = []
  readonly #members = new Map<string, Member>()
  readonly #ids: string
  readonly #options: Options
  #skippedMs = 0

  /** Each letter of `ids` is a member. The first one leads, and the election timeout is 1 s. */
  static async of(
    ids: string,
    options: Options = {},
    clockErrorMs: object = {},
  ): Promise<RestartingCluster> {
    const cluster = new RestartingCluster(ids, options)
    Object.assign(cluster.clockErrorMs, clockErrorMs)
    await cluster.start(ids)
    await cluster.lead(ids.charAt(0))
    return cluster
  }

  constructor(ids: string, options: Options) {
    this.#ids = ids
    this.#options = options
    this.network = memoryNetwork({ environment: virtualWorld().environment })
    this.network.delay(1)
    onTestFinished(() => this.stop([...this.#members.keys()].join('')))
  }

  /** The true time of day. */
  now(): number {
    return Date.UTC(2027, 0) + virtualWorld().clock.now + this.#skippedMs
  }

  sleep(ms: number): Promise<void> {
    return virtualWorld().clock.sleep(ms)
  }

  at(id: string): KvStore {
    return this.#members.get(id)!.kv
  }

  stateMachine(id: string): KvStateMachine {
    return this.#members.get(id)!.stateMachine
  }

  async start(ids: string): Promise<void> {
    await Promise.all(Array.from(ids, (id) => this.#start(id)))
  }

  async stop(ids: string): Promise<void> {
    await Promise.all(Array.from(ids, async (id) => await this.#members.get(id)?.stop()))
  }

  /** Stops all members, and advances only the wall clocks. */
  async outage(ms: number): Promise<void> {
    await this.stop(this.#ids)
    this.#skippedMs += ms
  }

  async lead(id: string): Promise<void> {
    await this.at(id).node.read()
    const { leader } = this.at(id).node.status()
    if (leader !== id) await this.at(leader!).node.transferLeadership(id)
    await this.at(id).node.read()
  }

  /** Resolves with the time at which a member deletes the key. */
  async deletionOf(id: string, key: string): Promise<number> {
    while ((await this.at(id).get(key)) !== null) await this.sleep(250)
    return this.now()
  }

  async #start(id: string): Promise<void> {
    if (!this.disks.has(id)) this.disks.set(id, memoryDisk())
    const layers = { storage: this.disks.get(id)!.open(), transport: this.network.transport(id) }
    const stateMachine = kvStateMachine()
    const timeOfDay = (): number => this.now() + (this.clockErrorMs[id] ?? 0)
    const kv = await startKvStore({
      id,
      membership: Array.from(this.#ids, (each) => ({ id: each, address: each })),
      environment: { ...virtualWorld().environment, timeOfDay },
      stateMachine,
      onWarning: (_, code) => void this.warnings.push(String(code)),
      ...layers,
      ...this.#options,
    })
    const stop = async (): Promise<void> => {
      this.#members.delete(id)
      for (const layer of [kv, layers.transport, layers.storage]) await layer.close()
    }
    this.#members.set(id, { kv, stateMachine, stop })
  }
}
