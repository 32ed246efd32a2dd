import type { Network } from '@coracle/cluster'
import type { Entry, NodeId } from '@coracle/raft-core'
import { type Machine, type Replica, type ReplicaOptions, startReplica } from '@coracle/replica'
import { VirtualDisk, virtualEnvironment } from '@coracle/simulator/world'
import { ELECTION_MS } from './plan.ts'
import type { RequestRouter } from './request-router.ts'
import type { World } from './world.ts'

/** The `Replica` methods that do not depend on the state machine type. */
export type AnyReplica = Pick<Replica<unknown, unknown>, 'status' | 'close' | 'leave'>

/** The application that the hosts run. */
export interface Program<Running extends AnyReplica> {
  /**
   * Called each time a host starts. Returns the state machine to run and any extra replica options.
   */
  launch(host: Host<Running>): {
    readonly name: string
    readonly machine: Machine
    readonly options?: ReplicaOptions
  }
  /** Called when a replica exits with an error. Returns whether the error was expected. */
  stopped(host: Host<Running>, code: string, wasReady: boolean): boolean
}

interface Dependencies<Running extends AnyReplica> {
  readonly world: World
  readonly requests: RequestRouter
  readonly program: Program<Running>
  readonly persisted: (host: Host<Running>, membership: Entry) => void
}

/** The state of one replica process. A new object is created on every restart. */
interface ReplicaProcess<Running> {
  replica: Running | null
  wasReady: boolean
  stalledUntil: number
}

/** A simulated host with a fixed address. It restarts its replica whenever the replica exits. */
export class Host<Running extends AnyReplica = AnyReplica> {
  readonly address: string
  disk: VirtualDisk
  /** The persisted node ID, or an empty string if not yet known. */
  id: NodeId = ''
  /** If true, `start()` does nothing, so the host stays down. */
  isDisabled = false
  readonly #deps: Dependencies<Running>
  #instance: ReplicaProcess<Running> | null = null

  constructor(address: string, deps: Dependencies<Running>) {
    this.address = address
    this.#deps = deps
    this.disk = this.#emptyDisk(deps.world.plan.disk)
  }

  /** The running replica, or null while it is starting, closing or stopped. */
  get replica(): Running | null {
    return this.#instance?.replica ?? null
  }

  get isDown(): boolean {
    return this.#instance === null
  }

  start(): void {
    if (this.#instance !== null || this.isDisabled) return
    const { world } = this.#deps
    const instance: ReplicaProcess<Running> = { replica: null, wasReady: false, stalledUntil: 0 }
    this.#instance = instance
    world.tally.lives += 1
    const ended = this.#run(instance).catch((error: Error) => error)
    world.spawn(ended.then((cause) => this.#stopped(instance, cause)))
  }

  /** Simulates power loss. */
  crash(): void {
    this.#instance = null
    this.#deps.requests.endpoints.delete(this.address)
    this.#deps.world.network.leave(this.id)
    this.disk.crash()
  }

  loseDisk(): void {
    this.crash()
    this.id = ''
    this.disk = this.#emptyDisk(this.disk.conditions)
  }

  /** Restarts the replica gracefully. */
  restart(): void {
    const instance = this.#instance
    if (instance === null || instance.replica === null) return
    this.#deps.world.spawn(instance.replica.close())
    instance.replica = null
  }

  stall(ms: number): void {
    if (this.#instance !== null) this.#instance.stalledUntil = this.#deps.world.clock.now + ms
  }

  async #run(instance: ReplicaProcess<Running>): Promise<Error | null> {
    const { world, program, persisted } = this.#deps
    const { plan, clock, random } = world
    const { address } = this
    const process = {
      isAlive: () => this.#instance === instance,
      stalledUntil: () => instance.stalledUntil,
    }
    const skewMs = random.whole(-1e6, 1e6)
    const { name, machine, options } = program.launch(this)
    world.record('event: start', `${address} with ${name}`)
    const replica = await startReplica(machine, {
      ...plan.options,
      ...options,
      address,
      ...(plan.founders.includes(address)
        ? { founders: random.shuffle(plan.founders) }
        : { join: random.pick(plan.founders) }),
      voters: plan.founders.length,
      storage: this.disk.open({
        persisted: ({ entries }) => {
          for (const entry of entries) if (entry.type === 'membership') persisted(this, entry)
        },
        corrupted() {},
      }),
      network: this.#network(process),
      environment: virtualEnvironment({
        ...process,
        clock,
        random,
        drift: 1,
        turnMs: 0.1,
        ticked() {},
      }),
      wallClock: () => clock.now + skewMs,
      log: ({ type, message }) => world.record(`event: ${type}`, `${address}: ${message}`),
    })
    instance.replica = replica as AnyReplica as Running
    instance.wasReady = true
    world.record('event: ready', `${address} (${this.id})`)
    return await replica.stopped
  }

  #stopped(instance: ReplicaProcess<Running>, cause: Error | null): void {
    if (this.#instance !== instance) return
    const { world, program } = this.#deps
    const code = cause !== null && 'code' in cause ? String(cause.code) : 'closed'
    world.record(`ending: replica ${code}`, `${this.address} ${cause?.message ?? ''}`)
    this.crash()
    if (code === 'REMOVED') this.loseDisk()
    else if (cause !== null && !program.stopped(this, code, instance.wasReady))
      world.violated('no unexpected stop', `${this.address} stopped: ${String(cause)}`)
    if (instance.wasReady) this.start()
    else world.clock.after(2 * ELECTION_MS, () => this.start())
  }

  #network(process: {
    readonly isAlive: () => boolean
    readonly stalledUntil: () => number
  }): Network {
    const { world, requests } = this.#deps
    const sent = (): number => (world.tally.messages += 1)
    return {
      attach: (endpoint) => {
        const { id, address } = endpoint
        this.id = id
        requests.endpoints.set(address, endpoint)
        return {
          transport: world.network.attach({ ...process, id, isLaterVersion: false, sent }),
          request: (to, request) => requests.send(endpoint, to, request),
          // No-op, because the endpoint is disconnected on process exit.
          async [Symbol.asyncDispose]() {},
        }
      },
    }
  }

  #emptyDisk(conditions: VirtualDisk['conditions']): VirtualDisk {
    const { clock, random, coverage } = this.#deps.world
    return new VirtualDisk({
      clock,
      random: random.derive(`disk ${this.address} ${clock.now}`),
      conditions,
      injected: (fault) => coverage.add(`fault: ${fault}`),
    })
  }
}
