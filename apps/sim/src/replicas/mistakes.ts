/**
 * Simulates deploying a buggy release and then a fix, while faults are injected. The cluster must
 * recover without manual changes to its data. A replica that fails to start is simply restarted. If
 * all replicas fail, the simulation follows the recovery steps in the error message.
 */
import type { Report } from '../report.ts'
import { type BankReplica, createBank, type Mistake, MISTAKES } from './bank.ts'
import { injectFaults } from './faults.ts'
import { Fleet } from './fleet.ts'
import type { Host, Program } from './host.ts'
import { PaymentClients } from './payment-clients.ts'
import { drawBuggyRolloutPlan, ELECTION_MS } from './plan.ts'
import { World } from './world.ts'

export async function simulateMistakes(options: {
  readonly seed: number
  readonly traceLines: number
}): Promise<Report> {
  const { seed, traceLines } = options
  const world = new World(seed, traceLines, drawBuggyRolloutPlan)
  const mistake = world.random.pick(MISTAKES)
  return await world.run(new BuggyRollout(world, mistake).run(), {
    seed,
    plan: { ...world.plan, mistake },
  })
}

export class BuggyRollout implements Program<BankReplica> {
  readonly #world: World
  readonly #mistake: Mistake
  /** The probability of a crash instead of a clean shutdown before a full cluster deployment. */
  readonly #crashProbability: number
  readonly #fleet: Fleet<BankReplica>
  readonly #payers: PaymentClients
  /** Addresses of the hosts that have the buggy release installed. */
  readonly #deployed = new Set<string>()
  /** Addresses of the hosts that still failed to start after the bug fix was fully rolled out. */
  readonly #rejectingFix = new Set<string>()
  /** The release that each host last started. */
  readonly #launched = new Map<string, Mistake | null>()
  #hasFailedStart = false

  constructor(world: World, mistake: Mistake, crashProbability = 0.6) {
    this.#world = world
    this.#mistake = mistake
    this.#crashProbability = crashProbability
    this.#fleet = new Fleet(world, this)
    this.#payers = new PaymentClients(world, this.#fleet, mistake)
  }

  async run(): Promise<void> {
    const { clock, random } = this.#world
    const fleet = this.#fleet
    this.#world.record(`scenario: ${this.#mistake}`, 'begins')
    for (const host of fleet.hosts) host.start()
    await fleet.waitUntilHealthy()
    this.#world.spawn(this.#payers.run())
    await clock.sleep(random.next() * 2 * ELECTION_MS)
    if (this.#mistake === 'edited everywhere' || fleet.hosts.length === 1) await this.#replaceAll()
    else await this.#rollOut()
    await fleet.waitUntilHealthy()
    await this.#payers.finish()
  }

  launch(host: Host<BankReplica>): ReturnType<Program<BankReplica>['launch']> {
    const { address, wasClosed } = host
    const mistake = this.#deployed.has(address) ? this.#mistake : null
    if (!wasClosed && this.#launched.get(address) !== mistake)
      this.#payers.replaysWithOtherCode(host)
    this.#launched.set(address, mistake)
    const options = { maxResultBytes: 256, ...(mistake === 'full state' && { maxStateBytes: 1 }) }
    // Atomic commands prevent these two bugs, so only the opt-out exercises the recovery from them.
    const atomic = this.#mistake !== 'invalid value' && this.#mistake !== 'frozen constant'
    const machine = { ...createBank(mistake, this.#world), atomic }
    return { name: mistake ?? 'correct code', machine, options }
  }

  stopped({ address }: Host<BankReplica>, code: string, wasReady: boolean): boolean {
    const isStartupFailure = !wasReady && (code === 'DIVERGED' || code === 'VERSION_MISSING')
    this.#hasFailedStart ||= isStartupFailure
    if (isStartupFailure && this.#deployed.size === 0) this.#rejectingFix.add(address)
    return isStartupFailure
  }

  /** Deploys the buggy release to some members, then rolls out the fix one member at a time. */
  async #rollOut(): Promise<void> {
    const world = this.#world
    const { hosts } = this.#fleet
    for (const host of world.random.shuffle(hosts).slice(world.random.whole(0, hosts.length - 1))) {
      this.#deployed.add(host.address)
      this.#restart(host)
      await world.clock.sleep(world.random.next() * ELECTION_MS)
    }
    await injectFaults(world, this.#fleet)
    // If every member ran the buggy release, all replicas may fail to start, because replaying the
    // Raft log with the corrected code produces a different state.
    const wasEverywhere = this.#deployed.size === hosts.length
    const allFailedToStart = (): boolean => wasEverywhere && this.#allFailedToStart
    for (const host of hosts) {
      if (!this.#deployed.delete(host.address)) continue
      this.#restart(host)
      // Wait for this replica to become ready before continuing the rollout. Skip the wait after
      // any startup failure, because quorum may be lost until the rollout completes.
      await world.eventually(
        `${host.address} is running the fixed code`,
        () =>
          host.replica !== null ||
          (this.#hasFailedStart && this.#deployed.size > 0) ||
          allFailedToStart(),
      )
    }
    if (allFailedToStart()) await this.#followRecoverySteps()
  }

  /**
   * Follows the recovery procedure for a log replay mismatch at startup: roll back to the buggy
   * release, shut down cleanly, and redeploy the fix.
   */
  async #followRecoverySteps(): Promise<void> {
    this.#world.record('scenario: recovery from a startup failure', 'begins')
    await this.#stopAll({ isCrash: true })
    this.#deployEverywhere()
    await this.#fleet.waitUntilHealthy()
    await this.#deployFixEverywhere()
  }

  /** Deploys the buggy release and then the fix, with a full cluster restart each time. */
  async #replaceAll(): Promise<void> {
    const world = this.#world
    const { hosts } = this.#fleet
    await this.#stopAll({ isCrash: world.random.chance(this.#crashProbability) })
    this.#deployEverywhere()
    const serves = (): boolean => hosts.every(({ replica }) => replica !== null)
    await world.eventually(
      'all replicas started, or one failed to start',
      () => this.#hasFailedStart || serves(),
    )
    await world.clock.sleep(2 * ELECTION_MS)
    // Restarting with changed code after a crash should fail. This holds only for a single-member
    // cluster: larger clusters briefly run mixed versions, which reduces the error to a warning.
    const mayCrash =
      hosts.length === 1 && this.#mistake === 'edited everywhere' && !this.#hasFailedStart
    await (mayCrash ? this.#crashAndDeployFix() : this.#deployFixEverywhere())
  }

  async #crashAndDeployFix(): Promise<void> {
    const { hosts } = this.#fleet
    await this.#stopAll({ isCrash: true })
    this.#deployed.clear()
    for (const host of hosts) host.start()
    const serves = (): boolean => hosts.every(({ replica }) => replica !== null)
    await this.#world.eventually(
      'all replicas started, or all failed to start',
      () => serves() || this.#allFailedToStart,
    )
    if (this.#allFailedToStart) await this.#followRecoverySteps()
  }

  get #allFailedToStart(): boolean {
    return this.#fleet.hosts.every((host) => this.#rejectingFix.has(host.address) && !host.replica)
  }

  #deployEverywhere(): void {
    const { hosts } = this.#fleet
    for (const { address } of hosts) this.#deployed.add(address)
    for (const host of hosts) host.start()
  }

  async #deployFixEverywhere(): Promise<void> {
    // Shut down cleanly so that each replica takes a snapshot. Otherwise the fixed code would have
    // to replay commands that the buggy release applied.
    await this.#stopAll({ isCrash: false })
    this.#deployed.clear()
    for (const host of this.#fleet.hosts) host.start()
  }

  async #stopAll({ isCrash }: { readonly isCrash: boolean }): Promise<void> {
    const { hosts } = this.#fleet
    for (const host of hosts) {
      host.isDisabled = true
      this.#restart(host, isCrash)
    }
    await this.#world.eventually('all replicas stopped', () => hosts.every(({ isUp }) => !isUp))
    for (const host of hosts) host.isDisabled = false
  }

  #restart(host: Host<BankReplica>, isCrash = this.#world.random.chance(0.5)): void {
    if (!isCrash && host.replica !== null) return host.restart()
    host.crash()
    host.start()
  }
}
