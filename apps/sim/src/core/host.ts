import {
  durableKvStateMachine,
  type KvStateMachine,
  kvStateMachine,
  type StartKvStoreOptions,
  type RunningKvStore,
  startKvStore,
} from '@coracle/kv-state-machine'
import { describeEvent, type NodeId, type Peer } from '@coracle/raft-core'
import { rejectionOf } from '@coracle/raft-core/internal'
import { memoryStorage } from '@coracle/storage-memory'
import { SimulatedHost } from '../harness/host.ts'
import type { Process } from '../harness/process.ts'
import { succeeds } from '../harness/requests.ts'
import type { World } from '../operator/world.ts'

const ELECTION_TICKS = 10

export type Configuration = Partial<
  Pick<
    StartKvStoreOptions,
    'membership' | 'contacts' | 'address' | 'stateMachine' | 'autoCompaction' | 'handOver'
  >
> & {
  /** The host's wall clock. Default: none. */
  readonly timeOfDay?: () => number
  /** Whether the storage records its owner. Default: true. */
  readonly storesOwner?: boolean
  /** Whether to use the in-memory state machine. Default: false. */
  readonly isInMemory?: boolean
  /** Whether each start gets a new memory storage instead of the disk. Default: false. */
  readonly hasMemoryStorage?: boolean
  /** Called at each start, before the state machine applies any command. */
  readonly onCreate?: (stateMachine: KvStateMachine) => void
  readonly onStart?: (process: Process, kv: RunningKvStore, stateMachine: KvStateMachine) => void
}

function isSole(membership: NonNullable<Configuration['membership']>): boolean {
  return ('peers' in membership ? membership.peers : membership).length === 1
}

/** A machine that runs `startKvStore`. */
export class Host extends SimulatedHost<RunningKvStore, World> {
  readonly id: NodeId
  /** The state machine of the latest start. */
  stateMachine: KvStateMachine | null = null
  readonly warnings: string[] = []
  /** Set by a scenario that gives the host a lost or copied disk. */
  mayBeRejected = false
  isRejected = false
  #configuration: Configuration = {}
  /** The store that `close` was last called for. */
  #closed: RunningKvStore | null = null

  constructor(world: World, id: NodeId) {
    super(world, `${id}:1`)
    this.id = id
  }

  /** The running store, or null. */
  get kv(): RunningKvStore | null {
    return this.running
  }

  get peer(): Peer {
    return { id: this.id, address: this.address }
  }

  write(write: number): Promise<boolean> {
    return succeeds(this.kv?.put(`${write}`, this.id))
  }

  /** Returns the unwatched keys in the order of their creation, or null if the read failed. */
  async read(): Promise<readonly number[] | null> {
    const range = this.kv?.range({ from: '0' })
    if (range === undefined || !(await succeeds(range))) return null
    const pairs = (await range).pairs.toSorted((a, b) => a.createRevision - b.createRevision)
    const writes = pairs.map(({ keyText }) => Number(keyText))
    if (writes.includes(NaN))
      this.world.violated('one cluster', `${this.id} serves the keys of another cluster`)
    return writes
  }

  /** Closes the store gracefully, and exits. */
  async close(): Promise<void> {
    this.#closed = this.kv
    await this.kv?.close()
    this.crash()
  }

  /** Starts a new process with the previous configuration, unless the host is up. */
  resume(): void {
    if (!this.isUp) this.startInBackground(this.#configuration)
  }

  startInBackground(configuration: Configuration): void {
    this.world.spawn(
      this.start(configuration).catch((cause: unknown) => {
        if (!this.#noteRejection(cause)) throw cause
      }),
    )
  }

  /** Starts a new process. Rejects if `startKvStore` does. */
  start(configuration: Configuration): Promise<RunningKvStore> {
    this.#configuration = configuration
    return new Promise((resolve, reject) => {
      this.launch({
        main: async (process, ready) => {
          const kv = await this.#startStore(process, configuration)
          ready(kv)
          resolve(kv)
          const cause = await kv.node.stopped
          // `close` ends the process.
          return this.#closed === kv && cause === null ? await new Promise(() => {}) : cause
        },
        exited: (cause, wasReady) => {
          if (!wasReady) reject(cause)
          else if (!this.#noteRejection(cause))
            this.world.violated('no unexpected stop', `${this.id} stopped: ${String(cause)}`)
        },
      })
    })
  }

  /** Returns whether the cause of an exit is an expected rejection. */
  #noteRejection(cause: unknown): boolean {
    const isExpected = this.mayBeRejected && rejectionOf(cause) !== undefined
    this.isRejected ||= isExpected
    return isExpected
  }

  async #startStore(
    process: Process,
    {
      storesOwner,
      isInMemory,
      hasMemoryStorage,
      onCreate,
      onStart,
      timeOfDay,
      ...configuration
    }: Configuration,
  ): Promise<RunningKvStore> {
    const { world } = this
    const stateMachine =
      configuration.stateMachine ??
      (isInMemory ? kvStateMachine() : durableKvStateMachine(this.openFiles()))
    this.stateMachine = stateMachine
    onCreate?.(stateMachine)
    const kv = await startKvStore({
      ...configuration,
      id: this.id,
      storage: hasMemoryStorage ? memoryStorage() : this.openStorage(storesOwner),
      transport: process.transport(this.id),
      stateMachine,
      environment: { ...process.environment, ...(timeOfDay && { timeOfDay }) },
      // As on the system clock, the start of a sole initial member then includes its wait.
      handOver: configuration.membership !== undefined && isSole(configuration.membership),
      tickMs: world.timing.electionMs / ELECTION_TICKS,
      electionTicks: ELECTION_TICKS,
      snapshotEntries: world.plan.snapshotEntries,
      keepEntries: 2,
      checkInvariants: true,
      trace: (event) => {
        if (!/^(?:message|entries|vote)-/.test(event.type))
          world.record(`event: ${event.type}`, describeEvent(event))
      },
      onWarning: (message) => {
        this.warnings.push(message)
        world.record('warning', message)
      },
    })
    if (process.isAlive()) onStart?.(process, kv, stateMachine)
    return kv
  }
}
