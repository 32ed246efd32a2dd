import { ReplicaError } from '@coracle/replica'
import type { BankReplica, Mistake, PaymentResult } from './bank.ts'
import type { Fleet } from './fleet.ts'
import { ELECTION_MS } from './plan.ts'
import type { World } from './world.ts'

/**
 * Bugs that make running replicas diverge. The divergence cannot be prevented, but it must be
 * reported.
 */
const DIVERGING: readonly Mistake[] = ['edited command', 'random command']
const WARNINGS = ['diverged', 'outcome-differs', 'state-unverified', 'code-differs']

/** Sends payments and reads to random replicas and checks the responses for consistency. */
export class PaymentClients {
  readonly #world: World
  readonly #fleet: Fleet<BankReplica>
  readonly #mistake: Mistake
  /**
   * Expected account balances, keyed by payment position. The first response for a position sets
   * the expected value.
   */
  readonly #balances = new Map<number, number>()
  readonly #acknowledged: number[] = []
  readonly #rejected: number[] = []
  #change: string | null = null
  #nextId = 1
  #isStopped = false

  constructor(world: World, fleet: Fleet<BankReplica>, mistake: Mistake) {
    this.#world = world
    this.#fleet = fleet
    this.#mistake = mistake
  }

  async run(): Promise<void> {
    const { clock, random } = this.#world
    while (!this.#isStopped) {
      const { replica } = random.pick(this.#fleet.hosts)
      if (replica !== null)
        this.#world.spawn(random.chance(0.25) ? this.#read(replica) : this.#pay(replica))
      await clock.sleep(random.exponential(ELECTION_MS / 2))
    }
  }

  /**
   * Stops the load, then checks that every replica accepts a command and that all replicas
   * converge.
   */
  async finish(): Promise<void> {
    const world = this.#world
    this.#isStopped = true
    let agreed: readonly number[] | null = null
    let acknowledged: readonly number[] = []
    const agree = async (): Promise<void> => {
      for (const host of this.#fleet.hosts)
        while (host.replica === null || !(await this.#pay(host.replica)))
          await world.clock.sleep(ELECTION_MS)
      // Capture the list of acknowledged payments first, because the state read below may not
      // include later payments.
      acknowledged = [...this.#acknowledged]
      while ((agreed = await this.#fetchAgreedIds()) === null) await world.clock.sleep(ELECTION_MS)
    }
    world.spawn(agree())
    await world.eventually('all replicas serve the same state', () => agreed !== null)
    this.#checkOutcomes(agreed ?? [], acknowledged)
  }

  #checkOutcomes(ids: readonly number[], acknowledged: readonly number[]): void {
    const world = this.#world
    const wasReported = WARNINGS.some((type) => `event: ${type}` in world.coverage.counts)
    if (this.#change !== null && !wasReported) world.violated('no silent change', this.#change)
    const lost = acknowledged.find((id) => !ids.includes(id))
    if (lost !== undefined) world.violated('call outcome', `payment ${lost} is lost`)
    const applied = this.#rejected.find((id) => ids.includes(id))
    if (applied !== undefined)
      world.violated('call outcome', `payment ${applied} was rejected but still applied`)
  }

  /** Returns the payment IDs if all replicas have the same state, or null otherwise. */
  async #fetchAgreedIds(): Promise<readonly number[] | null> {
    const states = await Promise.all(
      this.#fleet.hosts.map(async ({ replica }) =>
        replica
          ?.read(({ balances, ids }) => ({ balances, ids: [...ids] }))
          .catch(ignoreExpectedError),
      ),
    )
    for (const state of states)
      state?.balances.forEach((...[it, at]) => this.#checkBalance([at, it]))
    const isAgreed = new Set(states.map((state) => JSON.stringify(state))).size === 1
    return isAgreed ? (states[0]?.ids ?? null) : null
  }

  /** Submits a payment. Resolves with true if the payment was acknowledged. */
  async #pay({ commands }: BankReplica): Promise<boolean> {
    const { random, tally, coverage } = this.#world
    const id = this.#nextId++
    const command = random.pick(Object.values(commands)) as (id: number) => Promise<PaymentResult>
    try {
      const paid = await command(id)
      if (Array.isArray(paid)) this.#checkBalance(paid)
    } catch (error) {
      const isTooLarge = error instanceof TypeError && error.message.includes('deposit was applied')
      const code = isTooLarge ? 'result too large' : (error as ReplicaError).code
      coverage.add(`ending: call ${code}`)
      if (code === 'UNAVAILABLE' || code === 'UPGRADE_PENDING') this.#rejected.push(id)
      else if (code !== 'OUTCOME_UNKNOWN' && !isTooLarge) throw error
      if (!isTooLarge) return false
    }
    tally.acknowledged += 1
    this.#acknowledged.push(id)
    return true
  }

  async #read(replica: BankReplica): Promise<void> {
    const writes = this.#mistake === 'selector that writes'
    const balances = await replica
      .read((state) => (writes ? state.balances.reverse().toReversed() : state.balances))
      .catch(ignoreExpectedError)
    this.#world.tally.reads += 1
    balances?.forEach((balance, position) => this.#checkBalance([position, balance]))
  }

  #checkBalance([position, balance]: PaymentResult): void {
    const world = this.#world
    const first = this.#balances.get(position) ?? balance
    world.fingerprint.addData(balance)
    this.#balances.set(position, first)
    if (first === balance) return
    const why = `the balance after payment ${position} changed from ${first} to ${balance}`
    this.#change ??= why
    if (!DIVERGING.includes(this.#mistake)) world.violated('replicas that serve agree', why)
  }
}

function ignoreExpectedError(error: unknown): undefined {
  if (!(error instanceof ReplicaError && error.code === 'UNAVAILABLE')) throw error
}
