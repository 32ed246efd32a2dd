import type { Network } from '@coracle/cluster'
import type { Entry, NodeId } from '@coracle/raft-core'
import { startReplica } from '@coracle/replica'
import { VirtualDisk, virtualEnvironment } from '@coracle/simulator/world'
import type { Ledger, LedgerReplica, Release } from './ledger.ts'
import type { Requests } from './requests.ts'
import type { World } from './world.ts'

interface Parts {
  readonly world: World
  readonly requests: Requests
  readonly ledger: Ledger
  readonly persisted: (host: Host, membership: Entry) => void
}

/** One process: from a start to a crash or shutdown. */
interface Life {
  replica: LedgerReplica | null
  stalledUntil: number
}

/** A machine at a fixed address, and what its operator does when the replica stops. */
export class Host {
  readonly address: string
  disk: VirtualDisk
  /** The id on the disk, or '' before it is known. */
  id: NodeId = ''
  /** The code of the next start. */
  release: Release = 'v1'
  /** Its commands compute another state, so it must stop. */
  hasDiverged = false
  readonly #parts: Parts
  #life: Life | null = null

  constructor(address: string, parts: Parts) {
    this.address = address
    this.#parts = parts
    this.disk = this.#emptyDisk(parts.world.plan.disk)
  }

  /** The replica, from the end of its start until it begins to close. */
  get replica(): LedgerReplica | null {
    return this.#life?.replica ?? null
  }

  start(): void {
    if (this.#life !== null) return
    const { world } = this.#parts
    const life: Life = { replica: null, stalledUntil: 0 }
    const { release } = this
    this.#life = life
    world.tally.lives += 1
    world.record('event: start', `${this.address} with ${release}`)
    const ended = this.#run(life).catch((error: Error) => error)
    world.spawn(ended.then((cause) => this.#stopped(life, release, cause)))
  }

  /** Power loss. */
  crash(): void {
    this.#life = null
    this.#parts.requests.endpoints.delete(this.address)
    this.#parts.world.network.leave(this.id)
    this.disk.crash()
  }

  loseDisk(): void {
    this.crash()
    this.id = ''
    this.hasDiverged = false
    this.disk = this.#emptyDisk(this.disk.conditions)
  }

  /** Graceful shutdown, after which the replica starts again. */
  restart(): void {
    const life = this.#life
    if (life === null || life.replica === null) return
    this.#parts.world.spawn(life.replica.close())
    life.replica = null
  }

  stall(ms: number): void {
    if (this.#life !== null) this.#life.stalledUntil = this.#parts.world.clock.now + ms
  }

  async #run(life: Life): Promise<Error | null> {
    const { world, ledger, persisted } = this.#parts
    const { plan, clock, random } = world
    const { address } = this
    const process = { isAlive: () => this.#life === life, stalledUntil: () => life.stalledUntil }
    const skewMs = random.whole(-1e6, 1e6)
    const machine = ledger.machine(this.release, () => this.hasDiverged)
    const replica = await startReplica(machine, {
      ...plan.options,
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
    life.replica = replica
    world.record('event: ready', `${address} (${this.id})`)
    return await replica.stopped
  }

  #stopped(life: Life, release: Release, cause: Error | null): void {
    if (this.#life !== life) return
    const { world } = this.#parts
    const code = cause !== null && 'code' in cause ? String(cause.code) : 'closed'
    world.record(`ending: replica ${code}`, this.address)
    this.crash()
    if (code === 'REMOVED' || (code === 'DIVERGED' && this.hasDiverged)) this.loseDisk()
    // Old code may be refused at its start, but never after it has announced its version.
    else if (code === 'VERSION_MISSING' && release === 'v1' && life.replica === null)
      this.release = 'v2'
    else if (cause !== null)
      world.violated('no unexpected stop', `${this.address} stopped: ${String(cause)}`)
    this.start()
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
          // The end of the process disconnects it.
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
