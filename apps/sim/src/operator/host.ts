import { type ClusterOptions, type RunningMember, startMember } from '@coracle/cluster'
import type { Environment, Storage } from '@coracle/raft-core'
import { virtualEnvironment } from '@coracle/simulator/world'
import { memoryDisk, type MemoryDisk } from '@coracle/storage-memory'
import type { AddressNetwork } from './address-network.ts'
import { SequenceMachine } from './sequence-machine.ts'
import { ELECTION_MS, TICK_MS, type World } from './world.ts'

/** A simulated host with an address, a data directory and at most one process. */
export class Host {
  address: string
  zone: string | undefined
  /** The running member, or null while it is starting, closing or stopped. */
  member: RunningMember<number> | null = null
  /** The error code that the member's process exited with, or null if it did not fail. */
  errorCode: string | null = null
  /** Warnings and errors that the member has logged since it last started. */
  warnings: string[] = []
  /**
   * Whether the cluster is allowed to reject this host. Scenarios set this flag when they
   * misconfigure the host on purpose.
   */
  mayBeRejected = false
  readonly #world: World
  readonly #addresses: AddressNetwork
  #process: object | null = null
  #disk: MemoryDisk = this.#createDisk()
  #stalledUntilMs = 0
  /** Disk writes wait for this promise, which stays pending during a simulated disk hang. */
  #sync: Promise<void> = Promise.resolve()

  constructor(address: string, world: World, addresses: AddressNetwork) {
    this.address = address
    this.#world = world
    this.#addresses = addresses
  }

  get isRunning(): boolean {
    return this.#process !== null
  }

  start(options: ClusterOptions, onServing: (member: RunningMember<number>) => void): void {
    const world = this.#world
    const process = {}
    const isAlive = (): boolean => this.#process === process
    const { address } = this
    this.#process = process
    this.errorCode = null
    this.warnings = []
    world.tally.lives += 1
    world.record('operator: start', address)
    const serve = async (): Promise<Error | null> => {
      const member = await startMember({
        stateMachine: new SequenceMachine(),
        storage: this.openDisk(),
        address,
        network: this.#addresses.connect(isAlive),
        zone: this.zone,
        environment: createEnvironment(world, isAlive, () => this.#stalledUntilMs),
        tickMs: TICK_MS,
        electionTicks: ELECTION_MS / TICK_MS,
        requestTimeoutTicks: 12,
        snapshotEntries: world.plan.snapshotEntries,
        keepEntries: 2,
        // Effectively disable automatic voter replacement, because rollouts must work without it.
        replaceAfterMs: 1_000 * ELECTION_MS,
        handOver: true,
        log: ({ level, type, message }) => {
          if (level !== 'info') this.warnings.push(message)
          world.record(`event: ${type}`, `${address}: ${message}`)
        },
        ...options,
      })
      if (!isAlive()) return null
      this.member = member
      world.record('event: serving', `${address} (${member.node.id})`)
      onServing(member)
      return await member.stopped
    }
    const ended = serve().catch((error: Error) => error)
    world.spawn(ended.then((cause) => isAlive() && this.#stopped(cause)))
  }

  async close(): Promise<void> {
    const { member } = this
    this.#world.record('operator: close', this.address)
    this.member = null
    await member?.close()
    this.kill()
  }

  /**
   * Simulates a blocked event loop by suspending the host's timers and incoming messages. Resolves
   * just before the host resumes.
   */
  async stall(timeouts: number): Promise<void> {
    const world = this.#world
    world.record('operator: stall', this.address)
    this.#stalledUntilMs = world.clock.now + timeouts * ELECTION_MS + 1e-3
    this.#addresses.stall(this.address, this.#stalledUntilMs)
    await world.sleepTimeouts(timeouts)
  }

  /** Blocks all disk writes until the returned function is called. */
  hangDisk(): () => void {
    this.#world.record('operator: disk hangs', this.address)
    let resume = (): void => {}
    this.#sync = new Promise((resolve) => (resume = resolve))
    return resume
  }

  kill(): void {
    if (this.isRunning) this.#addresses.release(this.address)
    this.#process = null
    this.member = null
    this.#disk.crash()
  }

  wipe(): void {
    this.kill()
    this.#world.record('operator: wipe', this.address)
    this.#disk = this.#createDisk()
  }

  /** Opens the storage. The host must be stopped. */
  openDisk(): Storage {
    this.#disk.crash()
    return this.#disk.open()
  }

  /** Clones the data directory to another host. This host must be stopped. */
  async copyDiskTo(host: Host): Promise<void> {
    const source = this.openDisk()
    const { compacted, lastIndex, hardState, owner } = await source.load()
    host.#disk = host.#createDisk()
    await using target = host.#disk.open()
    await target.load()
    const snapshot = await source.readSnapshot()
    if (snapshot !== null) await target.writeSnapshot(snapshot.meta, snapshot.chunks)
    const entries =
      lastIndex > compacted.index
        ? await source.entries(compacted.index + 1, lastIndex + 1, { maxBytes: 1 << 30 })
        : []
    await target.append({ reset: compacted, entries, hardState, ...(owner ? { owner } : {}) })
  }

  #createDisk(): MemoryDisk {
    return memoryDisk({ sync: () => this.#sync })
  }

  #stopped(cause: Error | null): void {
    this.kill()
    if (cause === null) return
    this.warnings.push(cause.message)
    this.errorCode = 'code' in cause ? String(cause.code) : cause.name
    this.#world.record(`ending: ${this.errorCode}`, `${this.address}: ${cause.message}`)
    if (!this.mayBeRejected || !['WRONG_STORAGE', 'REMOVED'].includes(this.errorCode))
      this.#world.violated('no unexpected stop', `${this.address} stopped: ${String(cause)}`)
  }
}

/** Creates a simulated environment for a member. */
export function createEnvironment(
  { clock, random }: Pick<World, 'clock' | 'random'>,
  isAlive: () => boolean,
  stalledUntil: () => number = () => 0,
): Environment {
  const process = { clock, random, isAlive, drift: 1, turnMs: 0.1, stalledUntil }
  return virtualEnvironment({ ...process, ticked() {} })
}
