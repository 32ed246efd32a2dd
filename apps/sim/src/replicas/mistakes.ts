/**
 * A developer deploys a mistake while faults strike, and then the mended code. No operator touches
 * the data: a replica that refuses to start is only started again. Only if all of them refuse does the
 * developer do what their message says.
 */
import type { Report } from '../report.ts'
import { type BankReplica, createBank, type Mistake, MISTAKES } from './bank.ts'
import { injectFaults } from './faults.ts'
import { Fleet } from './fleet.ts'
import type { Host, Program } from './host.ts'
import { Payers } from './payers.ts'
import { drawPlanOfMistakes, ELECTION_MS } from './plan.ts'
import { World } from './world.ts'

export async function simulateMistakes(options: {
  readonly seed: number
  readonly traceLines: number
}): Promise<Report> {
  const { seed, traceLines } = options
  const world = new World(seed, traceLines, drawPlanOfMistakes)
  const mistake = world.random.pick(MISTAKES)
  return await world.run(new Developer(world, mistake).run(), {
    seed,
    plan: { ...world.plan, mistake },
  })
}

class Developer implements Program<BankReplica> {
  readonly #world: World
  readonly #mistake: Mistake
  readonly #fleet: Fleet<BankReplica>
  readonly #payers: Payers
  /** The addresses whose next start has the mistake. */
  readonly #deployed = new Set<string>()
  /** The addresses that have refused to start after the mistake was withdrawn from all. */
  readonly #refusingMended = new Set<string>()
  #wasRefused = false

  constructor(world: World, mistake: Mistake) {
    this.#world = world
    this.#mistake = mistake
    this.#fleet = new Fleet(world, this)
    this.#payers = new Payers(world, this.#fleet, mistake)
  }

  async run(): Promise<void> {
    const { clock, random } = this.#world
    const fleet = this.#fleet
    this.#world.record(`scenario: ${this.#mistake}`, 'begins')
    for (const host of fleet.hosts) host.start()
    await fleet.whole()
    this.#world.spawn(this.#payers.run())
    await clock.sleep(random.next() * 2 * ELECTION_MS)
    if (this.#mistake === 'edited everywhere' || fleet.hosts.length === 1) await this.#replaceAll()
    else await this.#rollOut()
    await fleet.whole()
    await this.#payers.finish()
  }

  launch({ address }: Host<BankReplica>): ReturnType<Program<BankReplica>['launch']> {
    const mistake = this.#deployed.has(address) ? this.#mistake : null
    const options = { maxResultBytes: 256, ...(mistake === 'full state' && { maxStateBytes: 1 }) }
    return { name: mistake ?? 'sound code', machine: createBank(mistake, this.#world), options }
  }

  stopped({ address }: Host<BankReplica>, code: string, wasReady: boolean): boolean {
    const isRefusal = !wasReady && (code === 'DIVERGED' || code === 'VERSION_MISSING')
    this.#wasRefused ||= isRefusal
    if (isRefusal && this.#deployed.size === 0) this.#refusingMended.add(address)
    return isRefusal
  }

  /** Some members get the mistake. The mended code then reaches one after the other. */
  async #rollOut(): Promise<void> {
    const world = this.#world
    const { hosts } = this.#fleet
    for (const host of world.random.shuffle(hosts).slice(world.random.whole(0, hosts.length - 1))) {
      this.#deployed.add(host.address)
      this.#restart(host)
      await world.clock.sleep(world.random.next() * ELECTION_MS)
    }
    await injectFaults(world, this.#fleet, { untilMs: world.clock.now + world.plan.faultsMs })
    // If every member had the mistake, none may be left that knows the state without a replay.
    const wasEverywhere = this.#deployed.size === hosts.length
    const allRefuse = (): boolean => wasEverywhere && this.#allRefuse
    for (const host of hosts) {
      if (!this.#deployed.delete(host.address)) continue
      this.#restart(host)
      // Members that the mistake keeps from starting may be needed for a majority.
      await world.eventually(
        `${host.address} serves the mended code`,
        () => host.replica !== null || (this.#wasRefused && this.#deployed.size > 0) || allRefuse(),
      )
    }
    if (allRefuse()) await this.#takeWayOut()
  }

  /**
   * The mistake has answered calls and crashed, and the mended code would replay them to another state.
   * The refusal says to start the previous code once more and to close it.
   */
  async #takeWayOut(): Promise<void> {
    this.#world.record('scenario: the way out of a refusal', 'begins')
    await this.#stopAll({ isCrash: true })
    this.#deployEverywhere()
    await this.#fleet.whole()
    await this.#withdrawEverywhere()
  }

  /** All members stop, and start with the mistake. Then it is withdrawn in the same way. */
  async #replaceAll(): Promise<void> {
    const world = this.#world
    const { hosts } = this.#fleet
    await this.#stopAll({ isCrash: world.random.chance(0.6) })
    this.#deployEverywhere()
    const serves = (): boolean => hosts.every(({ replica }) => replica !== null)
    await world.eventually('all serve, or one refuses', () => this.#wasRefused || serves())
    await world.clock.sleep(2 * ELECTION_MS)
    // Several members start at different moments, and so count as divided: they warn, and do not refuse.
    const mayCrash =
      hosts.length === 1 && this.#mistake === 'edited everywhere' && !this.#wasRefused
    await (mayCrash ? this.#crashIntoMendedCode() : this.#withdrawEverywhere())
  }

  async #crashIntoMendedCode(): Promise<void> {
    const { hosts } = this.#fleet
    await this.#stopAll({ isCrash: true })
    this.#deployed.clear()
    for (const host of hosts) host.start()
    const serves = (): boolean => hosts.every(({ replica }) => replica !== null)
    await this.#world.eventually('all serve, or all refuse', () => serves() || this.#allRefuse)
    if (this.#allRefuse) await this.#takeWayOut()
  }

  get #allRefuse(): boolean {
    return this.#fleet.hosts.every(
      (host) => this.#refusingMended.has(host.address) && !host.replica,
    )
  }

  #deployEverywhere(): void {
    const { hosts } = this.#fleet
    for (const { address } of hosts) this.#deployed.add(address)
    for (const host of hosts) host.start()
  }

  async #withdrawEverywhere(): Promise<void> {
    // What the mistake has answered is history now, which the mended code could not replay.
    await this.#stopAll({ isCrash: false })
    this.#deployed.clear()
    for (const host of this.#fleet.hosts) host.start()
  }

  async #stopAll({ isCrash }: { readonly isCrash: boolean }): Promise<void> {
    const { hosts } = this.#fleet
    for (const host of hosts) {
      host.isHeld = true
      this.#restart(host, isCrash)
    }
    await this.#world.eventually('all have stopped', () => hosts.every(({ isDown }) => isDown))
    for (const host of hosts) host.isHeld = false
  }

  #restart(host: Host<BankReplica>, isCrash = this.#world.random.chance(0.5)): void {
    if (!isCrash && host.replica !== null) return host.restart()
    host.crash()
    host.start()
  }
}
