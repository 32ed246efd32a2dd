import { type ClusterId, type StateFiles, type Storage, wrapStorage } from '@coracle/raft-core'
import { type Database, VirtualDisk, VirtualFiles } from '@coracle/simulator/internal'
import { emptyDatabase, type Version } from './database-machine.ts'
import { Process } from './process.ts'
import type { HostWorld } from './world.ts'

/** The code that a host runs. */
export interface Program<Running> {
  /**
   * Starts the program, and calls `ready` once it serves. The process exits when the promise
   * settles. Its value or its error is the cause of the exit.
   */
  main(process: Process, ready: (running: Running) => void): Promise<unknown>
  /** Called after the process has exited by itself, and not after a crash. */
  exited(cause: unknown, wasReady: boolean): void
}

/** A simulated machine with an address, a data directory and at most one process. */
export class SimulatedHost<Running, World extends HostWorld = HostWorld> {
  readonly world: World
  address: string
  /** The Raft log. */
  disk: VirtualDisk
  /** The files of a durable state machine. */
  files: VirtualFiles
  /** The state of a `DatabaseMachine`. Replaced at each crash, so that the old process cannot reach it. */
  database: Database<Version> = emptyDatabase()
  process: Process | null = null
  /** The value that the program passed to `ready`, or null while it is starting or down. */
  running: Running | null = null
  /** The cluster ID in the storage from `openStorage`, or null until it is committed. */
  clusterId: ClusterId | null = null

  constructor(world: World, address: string) {
    this.world = world
    this.address = address
    this.disk = new VirtualDisk(this.#diskParts(world.disk))
    this.files = new VirtualFiles(this.#diskParts(world.disk))
  }

  get isUp(): boolean {
    return this.process !== null
  }

  launch(program: Program<Running>): void {
    const { world, address } = this
    if (this.isUp) throw new Error(`${address} already runs a process`)
    const process = new Process(world, address)
    this.process = process
    world.tally.lives += 1
    world.record('host: start', address)
    let wasReady = false
    const ready = (running: Running): void => {
      wasReady = true
      if (process.isAlive()) this.running = running
    }
    const exit = (cause: unknown): void => {
      if (!process.isAlive()) return
      this.crash()
      program.exited(cause, wasReady)
    }
    world.spawn(program.main(process, ready).then(exit, exit))
  }

  /** Opens the Raft log. Unless `storesOwner` is true, it does not report its owner. */
  openStorage(storesOwner = true, hooks?: Parameters<VirtualDisk['open']>[0]): Storage {
    const storage = this.disk.open(hooks)
    return wrapStorage(storage, {
      load: async () => {
        const { owner = null, ...stored } = await storage.load()
        this.clusterId = owner?.cluster ?? null
        return storesOwner ? { ...stored, owner } : stored
      },
      append: (batch) => {
        if (batch.owner !== undefined) this.clusterId = batch.owner.cluster
        return storage.append(batch)
      },
    })
  }

  /** Opens the files of a durable state machine, which then keeps the snapshots. */
  openFiles(): StateFiles {
    this.disk.isLogOnly = true
    return this.files.open()
  }

  /** Simulates power loss. A write in flight is lost or torn. */
  crash(): void {
    if (this.isUp) this.world.record('host: stop', this.address)
    this.process?.exit()
    this.process = null
    this.running = null
    this.disk.crash()
    this.files.crash()
    this.database = this.database.afterPowerFailure(this.world.random)
  }

  /** Suspends the process's timers and incoming traffic. Resolves just before it resumes. */
  pause(ms: number): Promise<void> {
    const { clock } = this.world
    this.world.record('host: pause', `${this.address} for ${Math.round(ms)} ms`)
    if (this.process !== null) this.process.pausedUntilMs = clock.now + ms
    return clock.sleep(ms)
  }

  /** Crashes the host, and empties its data directory. */
  wipe(): void {
    this.crash()
    this.world.record('host: wipe', this.address)
    const parts = this.#diskParts(this.disk.conditions)
    this.disk = new VirtualDisk(parts)
    this.files = new VirtualFiles(parts)
    this.database = emptyDatabase()
  }

  /** Replaces the target's data directory with this host's durable data, like a volume snapshot. */
  copyDiskTo(target: SimulatedHost<unknown>): void {
    target.wipe()
    this.world.record('host: copy disk', `${this.address} to ${target.address}`)
    target.disk.copyFrom(this.disk)
    target.files.replaceBy(this.files)
    target.database = this.database.afterPowerFailure(this.world.random)
  }

  /** Crashes the host. Its next process listens at the new address. */
  moveTo(address: string): void {
    this.crash()
    this.world.record('host: move', `${this.address} to ${address}`)
    this.address = address
  }

  #diskParts(conditions: VirtualDisk['conditions']): ConstructorParameters<typeof VirtualDisk>[0] {
    const { clock, random, coverage } = this.world
    return {
      clock,
      random: random.derive(`disk ${random.next()}`),
      conditions,
      injected: (fault) => coverage.add(`fault: ${fault}`),
    }
  }
}
