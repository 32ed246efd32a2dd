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

interface Parts<Running extends AnyReplica> {
  readonly world: World
  readonly requests: RequestRouter
  readonly program: Program<Running>
  readonly persisted: (host: Host<Running>, membership: Entry) => void
}

/** The state of one replica process. A new object is created on every restart. */
interface Life<Running> {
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
  isHeld = false
  readonly #parts: Parts<Running>
  #life: Life<Running> | null = null

  constructor(address: string, parts: Parts<Running>) {
    this.address = address
    this.#parts = parts
    this.disk = this.#emptyDisk(parts.world.plan.disk)
  }

  /** The running replica, or null while it is starting, closing or stopped. */
  get replica(): Running | null {
    return this.#life?.replica ?? null
  }

  get isDown(): boolean {
    return this.#life === null
  }

  start(): void {
    if (this.#life !== null || this.isHeld) return
    const { world } = this.#parts
    const life: Life<Running> = { replica: null, wasReady: false, stalledUntil: 0 }
    this.#life = life
    world.tally.lives += 1
    const ended = this.#run(life).catch((error: Error) => error)
    world.spawn(ended.then((cause) => this.#stopped(life, cause)))
  }

  /** Simulates power loss. */
  crash(): void {
    this.#life = null
    this.#parts.requests.endpoints.delete(this.address)
    this.#parts.world.network.leave(this.id)
    this.disk.crash()
  }

  loseDisk(): void {
    this.crash()
    this.id = ''
    this.disk = this.#emptyDisk(this.disk.conditions)
  }

  /** Restarts the replica gracefully. */
  restart(): void {
    const life = this.#life
    if (life === null || life.replica === null) return
    this.#parts.world.spawn(life.replica.close())
    life.replica = null
  }

  stall(ms: number): void {
    if (this.#life !== null) this.#life.stalledUntil = this.#parts.world.clock.now + ms
  }

  async #run(life: Life<Running>): Promise<Error | null> {
    const { world, program, persisted } = this.#parts
    const { plan, clock, random } = world
    const { address } = this
    const process = { isAlive: () => this.#life === life, stalledUntil: () => life.stalledUntil }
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
    life.replica = replica as AnyReplica as Running
    life.wasReady = true
    world.record('event: ready', `${address} (${this.id})`)
    return await replica.stopped
  }

  #stopped(life: Life<Running>, cause: Error | null): void {
    if (this.#life !== life) return
    const { world, program } = this.#parts
    const code = cause !== null && 'code' in cause ? String(cause.code) : 'closed'
    world.record(`ending: replica ${code}`, `${this.address} ${cause?.message ?? ''}`)
    this.crash()
    if (code === 'REMOVED') this.loseDisk()
    else if (cause !== null && !program.stopped(this, code, life.wasReady))
      world.violated('no unexpected stop', `${this.address} stopped: ${String(cause)}`)
    if (life.wasReady) this.start()
    else world.clock.after(2 * ELECTION_MS, () => this.start())
  }

  #network(process: {
    readonly isAlive: () => boolean
    readonly stalledUntil: () => number
  }): Network {
    const { world, requests } = this.#parts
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
    const { clock, random, coverage } = this.#parts.world
    return new VirtualDisk({
      clock,
      random: random.derive(`disk ${this.address} ${clock.now}`),
      conditions,
      injected: (fault) => coverage.add(`fault: ${fault}`),
    })
  }
}
