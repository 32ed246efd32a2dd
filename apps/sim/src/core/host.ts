import {
  durableKvStateMachine,
  type KvStateMachine,
  type KvStore,
  type KvStoreOptions,
  startKvStore,
} from '@coracle/kv-state-machine'
import {
  describeEvent,
  memoryStateDisk,
  type MemoryStateDisk,
  type NodeId,
  type Peer,
  type Transport,
  type TransportHandlers,
} from '@coracle/raft-core'
import { type MemoryDisk, memoryDisk } from '@coracle/storage-memory'
import type { AddressNetwork } from '../operator/address-network.ts'
import { createEnvironment } from '../operator/host.ts'
import { ELECTION_MS, type World } from '../operator/world.ts'

const ELECTION_TICKS = 10

export type Configuration = Partial<
  Pick<KvStoreOptions, 'membership' | 'contacts' | 'address' | 'stateMachine'>
>

/** A machine that runs `startKvStore` with a durable state machine. */
export class Host {
  readonly id: NodeId
  address: string
  log: MemoryDisk
  state: MemoryStateDisk
  /** The running store, or null. */
  kv: KvStore | null = null
  /** The state machine of the latest start. */
  stateMachine: KvStateMachine | null = null
  /** The transport callbacks of the latest start. */
  handlers: TransportHandlers | null = null
  readonly warnings: string[] = []
  readonly #world: World
  readonly #network: AddressNetwork
  #process: object | null = null

  constructor(id: NodeId, world: World, network: AddressNetwork) {
    this.id = id
    this.address = `${id}:1`
    this.#world = world
    this.#network = network
    const sync = (): Promise<void> => world.clock.sleep(world.random.exponential(1))
    this.log = memoryDisk({ sync })
    this.state = memoryStateDisk({ sync })
  }

  get peer(): Peer {
    return { id: this.id, address: this.address }
  }

  /** Starts a new process. Rejects if `startKvStore` does. */
  async start(configuration: Configuration): Promise<KvStore> {
    const world = this.#world
    const process = {}
    const isAlive = (): boolean => this.#process === process
    this.#process = process
    world.tally.lives += 1
    this.stateMachine = configuration.stateMachine ?? durableKvStateMachine(this.state.open())
    const kv = await startKvStore({
      ...configuration,
      id: this.id,
      storage: this.log.open(),
      transport: this.#attach(isAlive),
      stateMachine: this.stateMachine,
      environment: createEnvironment(world, isAlive),
      tickMs: ELECTION_MS / ELECTION_TICKS,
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
    this.kv = kv
    const stopped = (cause: unknown): unknown =>
      isAlive() && world.violated('no unexpected stop', `${this.id} stopped: ${String(cause)}`)
    world.spawn(kv.node.stopped.then(stopped))
    return kv
  }

  crash(): void {
    this.#world.record('fault: crash', this.id)
    this.#process = null
    this.kv = null
    this.log.crash()
    this.state.crash()
    this.#network.release(this.address)
  }

  #attach(isAlive: () => boolean): Transport {
    const endpoint = { ...this.peer, timeoutMs: ELECTION_MS, reply: async () => '' }
    const { transport } = this.#network.connect(isAlive).attach(endpoint)
    return { ...transport, start: (handlers) => transport.start((this.handlers = handlers)) }
  }
}
