/**
 * Several members have lasting faults, which begin one after the other.
 *
 * While the members that can store and exchange entries are a majority, and one of them has no fault, writes through
 * such a member resume within `RESUME_TIMEOUTS`. After the faults have ended, every member serves again, and the
 * elections stop. exceptions.ts lists the known limits.
 */
import type { Random } from '@coracle/simulator/internal'
import { succeeds } from '../harness/requests.ts'
import type { Deployment } from './deployment.ts'
import { describeMember, findException, type Member, slowLeaderTimeouts } from './exceptions.ts'
import { FAULTS, type LastingFault } from './faults.ts'
import type { Host } from './host.ts'
import { ELECTION_MS, type FaultName, LOADS, type Plan, type Step } from './plan.ts'

/** All durations are in election timeouts. */
const RESUME_TIMEOUTS = 10
const CHECK_TIMEOUTS = 30
const LEASE_SECONDS = 30
/** Together, the members receive more writes than a slow state machine can apply. */
const WRITE_INTERVAL_MS = 300

const STEPS = (Object.keys(FAULTS) as FaultName[]).flatMap((fault) =>
  (['leader', 'follower'] as const).map((role) => ({ fault, role })),
)
const PAIRS = STEPS.flatMap((first) => STEPS.map((second) => [first, second]))
/** A prime that does not divide the number of pairs, so that a few consecutive runs are a varied sample. */
const STRIDE = 263

/** Consecutive values of `run` visit every pair of faults. The other parameters are random. */
export function drawCombination(random: Random, run: number): Partial<Plan> {
  const pair = PAIRS[(run * STRIDE) % PAIRS.length] ?? []
  const isFatal = pair.every(({ fault }) => FAULTS[fault].effect === 'failed')
  const voters = isFatal || random.chance(0.2) ? 5 : 3
  return {
    faults: voters === 5 ? [...pair, random.pick(STEPS)] : pair,
    voters,
    product: random.pick(['node', 'group', 'store'] as const),
    load: random.pick(['small commands', 'saturating'] as const),
    victim: 'leader',
    priorities: [1, 1],
    roundTripMs: random.pick([2, 20, 80]),
    // A saturated link would be another fault.
    bytesPerMs: 5_000,
    stateBytes: 0,
    snapshotEntries: 50,
    snapshotBytes: 400_000,
    backlogBytes: random.pick([300_000, 4 << 20]),
  }
}

export class CombinedFaults {
  readonly #deployment: Deployment
  readonly #faults = new Map<Host, FaultName>()
  /** When each member last acknowledged a write. */
  readonly #servedAtMs = new Map<Host, number>()
  /** The leases of the members that have had to serve throughout. */
  readonly #leases = new Map<Host, AbortSignal>()
  #commitIndexAtFault = 0
  /** For how many election timeouts a member with a slow state machine has led. */
  #slowLeaderChecks = 0

  constructor(deployment: Deployment) {
    this.#deployment = deployment
  }

  async run(): Promise<void> {
    const deployment = this.#deployment
    const { world, hosts, invariants } = deployment
    for (const host of hosts) {
      const lease = await host.running?.store?.lease(LEASE_SECONDS)
      if (lease !== undefined) this.#leases.set(host, lease.ended)
      world.spawn(this.#keepWriting(host))
    }
    await world.sleepTimeouts(2)
    for (const [at, step] of world.plan.faults.entries()) {
      this.#inject(step)
      const isLast = at === world.plan.faults.length - 1
      await this.#check(isLast ? CHECK_TIMEOUTS : world.random.pick([1, 8, 25]))
    }
    deployment.endFaults()
    await invariants.checkProgress()
    await world.sleepTimeouts(RESUME_TIMEOUTS)
    const { term } = deployment
    await world.sleepTimeouts(RESUME_TIMEOUTS)
    if (deployment.term > term) world.violated('elections stop', 'an election without any fault')
    deployment.hasLoad = false
  }

  async #keepWriting(host: Host): Promise<void> {
    const { world, invariants } = this.#deployment
    const { commandBytes } = LOADS[world.plan.load]
    const write = async (): Promise<void> => {
      if (await invariants.track((number) => succeeds(host.propose(number, commandBytes)), host))
        this.#servedAtMs.set(host, world.clock.now)
    }
    for (; this.#deployment.hasLoad; await world.clock.sleep(WRITE_INTERVAL_MS))
      world.spawn(write())
  }

  #inject({ fault, role }: Step): void {
    const { world, hosts } = this.#deployment
    const candidates = hosts.filter((host) => !this.#faults.has(host))
    const hasRole = ({ node }: Host): boolean => node?.status().role === role
    const host = candidates.find(hasRole) ?? world.random.pick(candidates)
    world.record(`fault: ${fault}`, host.address)
    this.#faults.set(host, fault)
    this.#commitIndexAtFault = Math.max(...hosts.map(({ node }) => node?.status().commitIndex ?? 0))
    FAULTS[fault].inject(this.#deployment, host)
  }

  async #check(timeouts: number): Promise<void> {
    const { world, hosts } = this.#deployment
    // The member at one end of a broken link may be unable to reach the leader.
    const isAnyEnough = [...this.#faults.values()].includes('broken link')
    const excusedAtMs = new Map(hosts.map((host) => [host, world.clock.now]))
    for (let passed = 0; passed < timeouts; passed++) {
      await world.sleepTimeouts(1)
      const { now } = world.clock
      const required = this.#maySlowLeaderStay() ? [] : this.#requiredToServe()
      for (const host of hosts) {
        if (!required.includes(host)) excusedAtMs.set(host, now)
        if (!required.includes(host) || isAnyEnough) this.#leases.delete(host)
        if (this.#leases.get(host)?.aborted)
          world.violated('leases are renewed', `${host.address} has lost its lease`)
      }
      const pauses = required.map(
        (host) => now - Math.max(excusedAtMs.get(host) ?? 0, this.#servedAtMs.get(host) ?? 0),
      )
      const pauseMs = (isAnyEnough ? Math.min : Math.max)(...pauses)
      if (required.length > 0 && pauseMs > RESUME_TIMEOUTS * ELECTION_MS)
        world.violated('writes resume', `no write for ${Math.round(pauseMs)} ms`)
    }
  }

  #maySlowLeaderStay(): boolean {
    const { world, hosts } = this.#deployment
    const slow = hosts.find(
      (host) =>
        this.#faults.get(host) === 'slow state machine' && host.node?.status().role === 'leader',
    )
    this.#slowLeaderChecks = slow === undefined ? 0 : this.#slowLeaderChecks + 1
    const mayStay = slow !== undefined && this.#slowLeaderChecks <= slowLeaderTimeouts(hosts)
    if (mayStay) world.coverage.add('exception: slow leader after earlier transfers')
    return mayStay
  }

  /** The members that work at full speed, and reach a majority that can store entries. */
  #requiredToServe(): readonly Host[] {
    const { hosts, world } = this.#deployment
    const members = hosts.map((host) =>
      describeMember(host, this.#faults.get(host), this.#commitIndexAtFault),
    )
    const storing = hosts.filter((host, at) => {
      if (this.#effectOn(host) === 'failed') return false
      const exception = findException(members[at] as Member, members, world.plan)
      if (exception !== undefined) world.coverage.add(`exception: ${exception}`)
      return exception === undefined
    })
    return storing.filter((host) => {
      const reached = storing.filter(({ address }) => !world.network.isCut(host.address, address))
      return this.#effectOn(host) !== 'degraded' && 2 * reached.length > hosts.length
    })
  }

  #effectOn(host: Host): LastingFault['effect'] | undefined {
    const fault = this.#faults.get(host)
    return fault && FAULTS[fault].effect
  }
}
