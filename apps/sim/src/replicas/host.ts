import type { Entry, NodeId } from '@coracle/raft-core'
import { type Machine, type Replica, type ReplicaOptions, startReplica } from '@coracle/replica'
import { SimulatedHost } from '../harness/host.ts'
import type { View } from '../harness/invariants.ts'
import type { Process } from '../harness/process.ts'
import { ELECTION_MS } from './plan.ts'
import type { World } from './world.ts'

/** The `Replica` methods that do not depend on the state machine type. */
export type AnyReplica = Pick<Replica<unknown, unknown>, 'status' | 'close' | 'leave'>

/** Why the `call order` invariant does not apply to replicas. */
export const UNORDERED_BECAUSE =
  'a replica resends a failed batch after later ones, so concurrent calls have no defined order'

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
  readonly program: Program<Running>
  readonly persisted: (host: Host<Running>, membership: Entry) => void
}

/** A simulated host with a fixed address. It restarts its replica whenever the replica exits. */
export class Host<Running extends AnyReplica = AnyReplica> extends SimulatedHost<Running, World> {
  /** The persisted node ID, or an empty string if not yet known. */
  id: NodeId = ''
  /** If true, `start()` does nothing, so the host stays down. */
  isDisabled = false
  /** Whether the last process shut down cleanly, so that the next one replays no commands. */
  wasClosed = false
  /** When the last process crashed or exited. */
  stoppedAtMs = 0
  readonly #deps: Dependencies<Running>

  constructor(world: World, address: string, deps: Dependencies<Running>) {
    super(world, address)
    this.#deps = deps
  }

  /** The running replica, or null while it is starting, closing or stopped. */
  get replica(): Running | null {
    return this.running
  }

  get leaderView(): View | null {
    const { id, clusterId, replica } = this
    // A replica does not list the removed members, which matter only after disaster recovery.
    return replica?.status().role === 'leader'
      ? { id, clusterId, membership: { removed: [] } }
      : null
  }

  start(): void {
    if (this.isUp || this.isDisabled) return
    this.launch({
      main: (process, ready) => this.#run(process, ready),
      exited: (cause, wasReady) => this.#stopped(cause as Error | null, wasReady),
    })
  }

  override crash(): void {
    if (this.isUp) this.stoppedAtMs = this.world.clock.now
    super.crash()
  }

  override wipe(): void {
    super.wipe()
    this.id = ''
  }

  /** Restarts the replica gracefully. */
  restart(): void {
    if (this.running !== null) this.world.spawn(this.running.close())
    this.running = null
  }

  async #run(process: Process, ready: (replica: Running) => void): Promise<Error | null> {
    const { program, persisted } = this.#deps
    const { world, address } = this
    const { plan, clock, random } = world
    const skewMs = random.whole(-1e6, 1e6)
    const { name, machine, options } = program.launch(this)
    this.wasClosed = false
    world.record('event: start', `${address} with ${name}`)
    const replica = await startReplica(machine, {
      ...plan.options,
      ...options,
      address,
      ...(plan.founders.includes(address)
        ? { founders: random.shuffle(plan.founders) }
        : { join: random.pick(plan.founders) }),
      voters: plan.founders.length,
      storage: this.openStorage(true, {
        persisted: ({ entries }) => {
          for (const entry of entries) if (entry.type === 'membership') persisted(this, entry)
        },
        corrupted() {},
      }),
      network: process.clusterNetwork((id) => process.transport((this.id = id))),
      environment: process.environment,
      wallClock: () => clock.now + skewMs,
      log: ({ type, message }) => world.record(`event: ${type}`, `${address}: ${message}`),
    })
    ready(replica as AnyReplica as Running)
    world.record('event: ready', `${address} (${this.id})`)
    return await replica.stopped
  }

  #stopped(cause: Error | null, wasReady: boolean): void {
    const { world } = this
    const { program } = this.#deps
    const code = cause !== null && 'code' in cause ? String(cause.code) : 'closed'
    world.record(`ending: replica ${code}`, `${this.address} ${cause?.message ?? ''}`)
    this.wasClosed = cause === null
    if (code === 'REMOVED') this.wipe()
    else if (cause !== null && !program.stopped(this, code, wasReady))
      world.violated('no unexpected stop', `${this.address} stopped: ${String(cause)}`)
    if (wasReady) this.start()
    else world.clock.after(2 * ELECTION_MS, () => this.start())
  }
}
