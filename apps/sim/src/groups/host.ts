import {
  type Peer,
  RaftError,
  type StartedNode,
  startNode,
  wrapStateMachine,
} from '@coracle/raft-core'
import { type GroupHost, type GroupOptions, startGroupHost } from '@coracle/raft-core/groups'
import type { Database } from '@coracle/simulator/world'
import { sharedStorageOn } from '@coracle/storage-level'
import { DatabaseMachine, emptyDatabase, type Version } from '../harness/database-machine.ts'
import { SimulatedHost } from '../harness/host.ts'
import type { Process } from '../harness/process.ts'
import { SequenceMachine } from '../harness/sequence-machine.ts'
import { openEngine, type Table } from '../level/engine.ts'
import { SimulatedFiles } from '../level/files.ts'
import type { World } from '../operator/world.ts'

export interface Replica {
  readonly node: StartedNode<number>
  readonly machine: SequenceMachine | DatabaseMachine
  readonly priority: number
}

/** The shared storage, and the files of each group's state machine. */
export interface Directory {
  readonly table: Table
  readonly files: SimulatedFiles
  readonly databases: Map<string, Database<Version>>
}

export function emptyDirectory(): Directory {
  return { table: new Map(), files: new SimulatedFiles(), databases: new Map() }
}

interface History {
  /** The index of the latest applied command. */
  applied: number
  isDeleted: boolean
}

/** A time limit in election timeouts. It exceeds the longest backoff of a failed replica, one minute. */
export const RECOVERY_TIMEOUTS = 200

/** Makes a snapshot consist of several chunks. */
const STATE_BYTES = 4_500
const INJECTED = 'an injected failure'
/** The last one is correct if an initial member starts late, and a partition hides the leader. */
const EXPECTED_WARNING = new RegExp(
  `${INJECTED}|the temporary directory is full|does not bootstrap the group`,
)
/** The keys of a group's data start with `d` and the group's number. */
const DATA_KEY = /^64.{16}/

/** A machine whose process runs a group host. Checks the history of each of its replicas. */
export class Host extends SimulatedHost<GroupHost<Replica>, World> {
  readonly id: string
  peers: readonly Peer[] = []
  directory: Directory = emptyDirectory()
  /** The running replicas. Unlike `get`, reading them cannot start a group. */
  replicas: Map<string, Replica> = new Map()
  /** The groups that fail to start, to apply commands and to delete their state. */
  readonly failing: Set<string> = new Set()
  isRolledBack = false
  hasDetectedRollback = false
  /** The replicas that have started here, by group and id. */
  readonly #histories = new Map<string, Map<string, History>>()
  readonly #onExit = new Set<() => void>()

  constructor(world: World, id: string) {
    super(world, `${id}:1`)
    this.id = id
  }

  /** The number of groups that have records in the shared storage. */
  get storedGroups(): number {
    return new Set([...this.directory.table.keys()].flatMap((key) => DATA_KEY.exec(key) ?? [])).size
  }

  /** The number of groups that have snapshot files. */
  get groupsWithFiles(): number {
    return new Set(this.directory.files.names.map((name) => name.split('-')[1])).size
  }

  resume(): void {
    if (this.isUp || this.hasDetectedRollback) return
    this.launch({
      main: async (process, ready) => {
        const host = await this.#startHost(process)
        // The list may have changed during the start.
        host.setPeers(this.peers)
        ready(host)
        return await host.stopped
      },
      exited: (cause) => {
        if (this.isRolledBack && cause instanceof RaftError && cause.code === 'WRONG_STORAGE')
          this.hasDetectedRollback = true
        else this.world.violated('no unexpected stop', `${this.id}: ${String(cause)}`)
      },
    })
  }

  override crash(): void {
    super.crash()
    this.replicas = new Map()
    this.directory = this.copyDirectory()
    for (const notify of this.#onExit) notify()
  }

  /** Returns the directory as a power failure could leave it. */
  copyDirectory(): Directory {
    const { table, files, databases } = this.directory
    const copies = [...databases].map(
      ([name, database]) => [name, database.afterPowerFailure(this.world.random)] as const,
    )
    const left = files.afterPowerFailure({ keepsEntries: table.size % 2 === 0 })
    return { table: new Map(table), files: left, databases: new Map(copies) }
  }

  /** Resolves with null if the call rejects with a RaftError, or if the process is down or exits. */
  async call<Value>(
    what: string,
    work: (host: GroupHost<Replica>) => Promise<Value>,
  ): Promise<Value | null> {
    if (this.running === null) return null
    let notify = (): void => {}
    const exited = new Promise<null>((resolve) => (notify = () => resolve(null)))
    this.#onExit.add(notify)
    try {
      return await Promise.race([work(this.running), exited])
    } catch (error) {
      if (!(error instanceof RaftError)) throw error
      this.world.record(`rejected: ${what}, ${error.code}`, `${this.id}: ${error.message}`)
      return null
    } finally {
      this.#onExit.delete(notify)
    }
  }

  #startHost(process: Process): Promise<GroupHost<Replica>> {
    const { world, id } = this
    const { clock, random } = world
    const waitForDisk = async (): Promise<void> => {
      await this.disk.beforeWrite?.()
      await clock.sleep(random.exponential(world.disk.meanLatencyMs / 2))
      if (!process.isAlive()) await new Promise(() => {})
    }
    const device = { delay: waitForDisk, sync: waitForDisk }
    return startGroupHost({
      id,
      transport: process.transport(id),
      disk: sharedStorageOn(
        openEngine(this.directory.table, device),
        this.directory.files.open(device),
      ),
      peers: this.peers,
      environment: process.environment,
      maxInflightBytes: random.pick([300, 5_000, 1 << 20]),
      maxQueuedBytes: random.pick([2_000, 1 << 20]),
      start: (options, name) => waitForDisk().then(() => this.#start(options, name)),
      deleteState: (name) => waitForDisk().then(() => this.#deleteState(name)),
      onWarning: (message) => {
        if (!process.isAlive()) return
        world.record('warning', `${id}: ${message}`)
        if (!this.isRolledBack && !EXPECTED_WARNING.test(message))
          world.violated('no unexpected warning', `${id}: ${message}`)
      },
    })
  }

  async #start(options: GroupOptions, name: string): Promise<Replica> {
    const { world, replicas } = this
    const { tickMs, electionMs } = world.timing
    const label = `${name} on ${options.id}`
    const histories = this.#histories.get(name) ?? new Map<string, History>()
    const history = histories.get(options.id) ?? { applied: 0, isDeleted: false }
    this.#histories.set(name, histories.set(options.id, history))
    if (history.isDeleted) world.violated('deletion is permanent', `${label} starts again`)
    this.#failIfInjected(name)
    const machine = this.#openMachine(name)
    const node = await startNode({
      ...options,
      stateMachine: wrapStateMachine(machine, {
        apply: (commands) => {
          this.#failIfInjected(name)
          history.applied = commands.at(-1)?.index ?? history.applied
          return machine.apply(commands)
        },
      }),
      tickMs,
      electionTicks: electionMs / tickMs,
      requestTimeoutTicks: 20,
      snapshotEntries: world.plan.snapshotEntries,
      keepEntries: 2,
      checkInvariants: true,
    })
    if (node.status().lastIndex < history.applied && !this.isRolledBack)
      world.violated('a replica keeps its data', `${label} has lost entry ${history.applied}`)
    world.record('group: start', label)
    const replica = { node, machine, priority: options.leaderPriority ?? 1 }
    replicas.set(name, replica)
    const noteStop = (cause: Error | null): void => {
      world.record('group: stop', `${label}: ${String(cause)}`)
      replicas.delete(name)
    }
    world.spawn(node.stopped.then(noteStop))
    return replica
  }

  #openMachine(name: string): Replica['machine'] {
    const { world } = this
    if (!world.capabilities.hasSyncPoints) return new SequenceMachine(world, STATE_BYTES)
    const { databases } = this.directory
    const database = databases.get(name) ?? emptyDatabase()
    databases.set(name, database)
    return new DatabaseMachine(world, database)
  }

  #deleteState(name: string): void {
    this.#failIfInjected(name)
    this.world.record('group: delete state', `${name} on ${this.id}`)
    this.directory.databases.delete(name)
    for (const history of this.#histories.get(name)?.values() ?? []) history.isDeleted = true
  }

  #failIfInjected(name: string): void {
    if (this.failing.has(name)) throw new Error(INJECTED)
  }
}
