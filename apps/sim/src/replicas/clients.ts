import { ReplicaError } from '@coracle/replica'
import type { Fleet } from './fleet.ts'
import type { Host } from './host.ts'
import type { Ledger, LedgerReplica, Operation } from './ledger.ts'
import { ELECTION_MS } from './plan.ts'
import type { World } from './world.ts'

/** Sends commands and reads to random replicas and validates every response. */
export class Clients {
  /** Whether new requests are required to succeed. */
  expectsSuccess = false
  readonly #world: World
  readonly #fleet: Fleet<LedgerReplica>
  readonly #ledger: Ledger
  /** IDs of operations that the cluster rejected. These operations must never be applied. */
  readonly #rejected: number[] = []
  /** Operations with an idempotency key, which may be retried at any time. */
  readonly #keyed: Operation[] = []
  #nextId = 0
  /**
   * Number of operations known to be committed. A later read that sees fewer operations is stale.
   */
  #acknowledged = 0
  #isStopped = false

  constructor(world: World, fleet: Fleet<LedgerReplica>, ledger: Ledger) {
    this.#world = world
    this.#fleet = fleet
    this.#ledger = ledger
    world.spawn(this.#run())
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
        if (applied >= this.#acknowledged && timers === 0) return
    } catch (error) {
      if (!(error instanceof ReplicaError && error.code === 'UNAVAILABLE')) throw error
    }
    await this.#world.clock.sleep(ELECTION_MS)
    return this.#follow(host)
  }

  async #run(): Promise<void> {
    const { clock, random } = this.#world
    while (!this.#isStopped) {
      const { replica } = random.pick(this.#fleet.hosts)
      if (replica !== null)
        for (let burst = random.pick([1, 1, 3]); burst > 0; burst--)
          this.#world.spawn(this.#request(replica))
      await clock.sleep(random.exponential(ELECTION_MS / 3))
    }
  }

  #request(replica: LedgerReplica): Promise<void> {
    const { random } = this.#world
    if (random.chance(0.2)) return this.#read(replica)
    if (this.#keyed.length > 0 && random.chance(0.15))
      return this.#call(replica, random.pick(this.#keyed))
    const delayMs = random.chance(0.3) ? null : random.whole(0, 3 * ELECTION_MS)
    const operation = {
      id: this.#nextId++,
      timer: `timer ${random.whole(1, 8)}`,
      delayMs,
    }
    if (random.chance(0.15)) this.#keyed.push(operation)
    return this.#call(replica, operation)
  }

  async #call(replica: LedgerReplica, operation: Operation): Promise<void> {
    const world = this.#world
    const { id } = operation
    const idempotencyKey = this.#keyed.includes(operation) ? `key ${id}` : undefined
    const position = await this.#awaitResponse(
      'call',
      replica.commands.append(operation, { idempotencyKey }),
    )
    if (position === 'UNAVAILABLE' && idempotencyKey === undefined) this.#rejected.push(id)
    if (typeof position !== 'number') return
    world.tally.acknowledged += 1
    this.#acknowledged = Math.max(this.#acknowledged, position + 1)
    if (this.#ledger.history[position] !== id)
      world.violated('call outcome', `operation ${id} returned the wrong position ${position}`)
  }

  async #read(replica: LedgerReplica): Promise<void> {
    const least = this.#acknowledged
    const seen = await this.#awaitResponse(
      'read',
      replica.read(({ ids }) => ids.length),
    )
    if (typeof seen !== 'number') return
    this.#world.tally.reads += 1
    if (seen < least)
      this.#world.violated('no stale read', `a read saw ${seen} of ${least} operations`)
  }

  async #awaitResponse(
    kind: string,
    request: Promise<number>,
  ): Promise<number | 'UNAVAILABLE' | 'OUTCOME_UNKNOWN'> {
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
