import {
  bootstrapMembership,
  type Peer,
  RaftError,
  type SharedTransport,
  sharedTransport,
  type StartedNode,
  startNode,
  wrapStateMachine,
} from '@coracle/raft-core'
import { type SharedLevelStorage, sharedStorageOn } from '@coracle/storage-level'
import { SimulatedHost } from '../harness/host.ts'
import type { Process } from '../harness/process.ts'
import { SequenceMachine } from '../harness/sequence-machine.ts'
import { openEngine, type Table } from '../level/engine.ts'
import { ELECTION_MS, TICK_MS, type World } from '../operator/world.ts'

/** The application's knowledge of the groups. */
export interface Placement {
  peers(): readonly Peer[]
  initialMembers(group: string): readonly Peer[]
}

export interface Member {
  readonly node: StartedNode<number>
  readonly machine: SequenceMachine
  /** Makes the next `apply` throw. */
  isPoisoned: boolean
}

/** Makes a snapshot consist of several chunks. */
const STATE_BYTES = 4_500
const POISON = 'an injected failure of the state machine'

/** The groups of one process. It starts them on demand, like the example in the manual. */
export class Groups {
  readonly disk: SharedLevelStorage
  readonly members: Map<string, Member> = new Map()
  readonly #host: Host
  readonly #network: SharedTransport
  /** Resolves when the group has stopped, and has closed its layers. */
  readonly #runs = new Map<string, Promise<void>>()

  constructor(host: Host, process: Process) {
    const { clock, random, disk } = host.world
    const pause = async (): Promise<void> => {
      await host.disk.beforeWrite?.()
      await clock.sleep(random.exponential(disk.meanLatencyMs / 2))
      if (!process.isAlive()) await new Promise(() => {})
    }
    this.#host = host
    this.disk = sharedStorageOn(openEngine(host.table, { delay: pause, sync: pause }))
    this.#network = sharedTransport(process.transport(host.id), {
      id: host.id,
      peers: host.placement.peers(),
      environment: process.environment,
      maxInflightBytes: random.pick([300, 5_000, 1 << 20]),
      maxQueuedBytes: random.pick([2_000, 1 << 20]),
      onStoppedGroup: ({ name, mayCreate }) => this.start(name, mayCreate),
      onWarning: (message) => host.world.violated('no unexpected error', message),
    })
  }

  async open(): Promise<void> {
    await this.#network.start()
    // The other groups stay stopped until a peer or a client needs them.
    for (const name of await this.disk.list())
      if (this.#host.world.random.chance(0.5)) this.start(name, false)
  }

  start(name: string, createIfMissing: boolean): void {
    if (this.#runs.has(name)) return
    const run = this.#run(name, createIfMissing).catch((error: unknown) => {
      const isExpected =
        error instanceof RaftError && ['REMOVED', 'STATE_MISSING'].includes(error.code)
      if (!isExpected) throw error
    })
    this.#runs.set(
      name,
      run.finally(() => this.#runs.delete(name)),
    )
    this.#host.world.spawn(this.#runs.get(name) as Promise<void>)
  }

  async stop(name: string): Promise<void> {
    const run = this.#runs.get(name)
    const member = this.members.get(name)
    if (member === undefined) return
    await member.node.close()
    await run
  }

  /** Returns false if the group is in use. */
  async delete(name: string): Promise<boolean> {
    await this.stop(name)
    if (this.#runs.has(name)) return false
    await this.disk.delete(name)
    return true
  }

  async #run(name: string, createIfMissing: boolean): Promise<void> {
    const { world, id, placement, deleted } = this.#host
    const initial = placement.initialMembers(name)
    const machine = new SequenceMachine(world, STATE_BYTES)
    await using storage = this.disk.group(name, { createIfMissing })
    await using transport = this.#network.group(name)
    const wasDeleted = deleted.has(name)
    const apply: SequenceMachine['apply'] = (commands) => {
      if (this.members.get(name)?.isPoisoned === true) throw new Error(POISON)
      return machine.apply(commands)
    }
    const node = await startNode({
      ...this.#network.nodeOptions,
      ...(initial.some((peer) => peer.id === id)
        ? { membership: bootstrapMembership(initial) }
        : { contacts: initial }),
      storage,
      transport,
      stateMachine: wrapStateMachine(machine, { apply }),
      tickMs: TICK_MS,
      electionTicks: ELECTION_MS / TICK_MS,
      requestTimeoutTicks: 20,
      snapshotEntries: world.plan.snapshotEntries,
      keepEntries: 2,
      checkInvariants: true,
      onWarning: (message) => world.record('warning', `${id} ${name}: ${message}`),
    })
    if (wasDeleted) world.violated('deletion is permanent', `${name} runs again on ${id}`)
    world.record('group: start', `${name} on ${id}`)
    this.members.set(name, { node, machine, isPoisoned: false })
    const cause = await node.stopped
    this.members.delete(name)
    world.record('group: stop', `${name} on ${id}: ${String(cause)}`)
    await node.close()
    if (cause !== null && !cause.message.startsWith(POISON)) throw cause
  }
}

/** A machine whose process runs several groups on the shared transport and storage. */
export class Host extends SimulatedHost<Groups, World> {
  readonly id: string
  readonly placement: Placement
  readonly table: Table = new Map()
  /** The groups whose deletion has completed here. */
  readonly deleted: Set<string> = new Set()

  constructor(world: World, id: string, placement: Placement) {
    super(world, `${id}:1`)
    this.id = id
    this.placement = placement
  }

  get peer(): Peer {
    return { id: this.id, address: this.address }
  }

  /** Returns the running member, or null. A client's request also starts the group. */
  use(group: string): Member | null {
    this.running?.start(group, true)
    return this.running?.members.get(group) ?? null
  }

  resume(): void {
    if (this.isUp) return
    this.launch({
      main: async (process, ready) => {
        const groups = new Groups(this, process)
        await groups.open()
        ready(groups)
        return await new Promise(() => {})
      },
      exited: (cause) => this.world.violated('no unexpected stop', `${this.id}: ${String(cause)}`),
    })
  }
}
