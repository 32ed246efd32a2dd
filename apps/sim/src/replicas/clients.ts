import { ReplicaError } from '@coracle/replica'
import { Invariants } from '../harness/invariants.ts'
import type { Fleet } from './fleet.ts'
import { type Host, UNORDERED_BECAUSE } from './host.ts'
import type { Ledger, LedgerReplica, Operation } from './ledger.ts'
import { ELECTION_MS } from './plan.ts'
import type { World } from './world.ts'

/** An operation with an idempotency key, which may be retried at any time. */
interface KeyedCall {
  readonly operation: Operation
  readonly acknowledge: () => void
}

/** Sends commands and reads to random replicas and validates every response. */
export class Clients {
  /** Whether new requests are required to succeed. */
  expectsSuccess = false
  readonly invariants: Invariants<Host<LedgerReplica>>
  readonly #world: World
  readonly #fleet: Fleet<LedgerReplica>
  readonly #ledger: Ledger
  /** IDs of operations that the cluster rejected. These operations must never be applied. */
  readonly #rejected: number[] = []
  readonly #keyed: KeyedCall[] = []
  #isStopped = false

  constructor(world: World, fleet: Fleet<LedgerReplica>, ledger: Ledger) {
    this.#world = world
    this.#fleet = fleet
    this.#ledger = ledger
    this.invariants = new Invariants(world, {
      hosts: () => fleet.hosts,
      leaderView: (host) => host.leaderView,
      unorderedBecause: UNORDERED_BECAUSE,
      write: async ({ replica }, id) => replica !== null && this.#call(replica, this.#draw(id)),
      read: async ({ replica }) => {
        if (replica === null) return null
        const read = replica.read(({ ids }) => [...ids])
        const ids = await this.#awaitResponse('read', read)
        return typeof ids === 'string' ? null : ids
      },
    })
  }

  start(): void {
    this.#world.spawn(this.#run())
  }

  /** Stops the load and checks that all replicas converge. */
  async finish(): Promise<void> {
    const world = this.#world
    const { hosts } = this.#fleet
    this.#isStopped = true
    let unfinished = hosts.length
    for (const host of hosts) world.spawn(this.#follow(host).then(() => (unfinished -= 1)))
    await world.eventually(
      'all replicas have every operation, and every timer has fired',
      () => unfinished === 0,
    )
    const applied = this.#rejected.find((id) => this.#ledger.history.includes(id))
    if (applied !== undefined)
      world.violated('call outcome', `operation ${applied} was rejected but still applied`)
  }

  /**
   * Waits until the host's replica has caught up. If the replica is replaced in the meantime, waits
   * for the new replica.
   */
  async #follow(host: Host<LedgerReplica>): Promise<void> {
    const { replica } = host
    const progress = replica?.watch(({ ids, timers }) => ({
      applied: ids.length,
      timers: timers.size,
    }))
    try {
      for await (const { applied, timers } of progress ?? [])
        if (applied >= this.#ledger.history.length && timers === 0) return
    } catch (error) {
      if (!(error instanceof ReplicaError && error.code === 'UNAVAILABLE')) throw error
    }
    await this.#world.clock.sleep(ELECTION_MS)
    return this.#follow(host)
  }

  async #run(): Promise<void> {
    const { clock, random } = this.#world
    while (!this.#isStopped) {
      const host = random.pick(this.#fleet.hosts)
      for (let burst = random.pick([1, 1, 3]); burst > 0; burst--)
        this.#world.spawn(this.#request(host))
      await clock.sleep(random.exponential(ELECTION_MS / 3))
    }
  }

  async #request(host: Host<LedgerReplica>): Promise<unknown> {
    const { random } = this.#world
    const { replica } = host
    if (replica === null) return null
    if (random.chance(0.2)) return await this.invariants.read(host)
    if (this.#keyed.length > 0 && random.chance(0.15))
      return await this.#callWithKey(replica, random.pick(this.#keyed))
    if (random.chance(0.85)) return await this.invariants.write(host)
    return await this.invariants.track(
      (id) =>
        new Promise((resolve) => {
          const call = { operation: this.#draw(id), acknowledge: () => resolve(true) }
          this.#keyed.push(call)
          this.#world.spawn(this.#callWithKey(replica, call))
        }),
    )
  }

  #draw(id: number): Operation {
    const { random } = this.#world
    const delayMs = random.chance(0.3) ? null : random.whole(0, 3 * ELECTION_MS)
    return { id, timer: `timer ${random.whole(1, 8)}`, delayMs }
  }

  async #callWithKey(replica: LedgerReplica, { operation, acknowledge }: KeyedCall): Promise<void> {
    if (await this.#call(replica, operation, `key ${operation.id}`)) acknowledge()
  }

  /** Resolves with whether the operation was acknowledged. */
  async #call(
    replica: LedgerReplica,
    operation: Operation,
    idempotencyKey?: string,
  ): Promise<boolean> {
    const { id } = operation
    const position = await this.#awaitResponse(
      'call',
      replica.commands.append(operation, { idempotencyKey }),
    )
    if (position === 'UNAVAILABLE' && idempotencyKey === undefined) this.#rejected.push(id)
    if (typeof position !== 'number') return false
    if (this.#ledger.history[position] !== id)
      this.#world.violated(
        'call outcome',
        `operation ${id} returned the wrong position ${position}`,
      )
    return true
  }

  async #awaitResponse<Result>(
    kind: string,
    request: Promise<Result>,
  ): Promise<Result | 'UNAVAILABLE' | 'OUTCOME_UNKNOWN'> {
    const { expectsSuccess } = this
    try {
      const answer = await request
      this.#world.fingerprint.addData(answer)
      return answer
    } catch (error) {
      const code = error instanceof ReplicaError ? error.code : null
      if (code !== 'UNAVAILABLE' && code !== 'OUTCOME_UNKNOWN') throw error
      this.#world.coverage.add(`ending: ${kind} ${code}`)
      if (expectsSuccess) this.#world.violated('no failed call', String(error))
      return code
    }
  }
}
