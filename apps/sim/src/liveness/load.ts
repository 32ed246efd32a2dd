import { failureOf } from '../harness/requests.ts'
import type { Deployment } from './deployment.ts'
import type { Host } from './host.ts'
import { ELECTION_MS, KEEP_ENTRIES, LOADS, SNAPSHOT_BYTES } from './plan.ts'

/** Threshold for reporting a request as hung. Must exceed the request timeout. */
const MAX_REQUEST_MS = 8 * ELECTION_MS

/** Clients that continuously send reads and writes to the healthy members. */
export class SustainedLoad {
  readonly #deployment: Deployment
  readonly #pending = new Set<{ readonly atMs: number }>()
  /** End of the grace period. Requests that start after this time must succeed. */
  #strictFromMs = Infinity

  constructor(deployment: Deployment) {
    const { world, healthy, invariants } = deployment
    const { writers, commandBytes, intervalMs } = LOADS[world.plan.load]
    this.#deployment = deployment
    const targets = world.random.chance(0.5) ? healthy : [world.random.pick(healthy)]
    const write = (host: Host): Promise<boolean> =>
      invariants.track(
        (number) => this.#send('writes', host, host.propose(number, commandBytes)),
        host,
      )
    const read = (host: Host): Promise<boolean> => this.#send('reads', host, host.node?.read())
    for (let writer = 0; writer < writers; writer++)
      world.spawn(this.#repeat(write, targets, intervalMs))
    world.spawn(this.#repeat(read, healthy, ELECTION_MS))
  }

  /** Repeatedly checks the liveness invariants for the given number of election timeouts. */
  async check(timeouts: number, maxElections: number): Promise<void> {
    const { world, healthy, term } = this.#deployment
    this.#strictFromMs = world.clock.now
    for (let passed = 0; passed < timeouts; passed++) {
      await world.sleepTimeouts(1)
      const elections = this.#deployment.term - term
      if (elections > maxElections)
        world.violated('elections stop', `${elections} elections under a constant fault`)
      if ([...this.#pending].some(({ atMs }) => world.clock.now - atMs > MAX_REQUEST_MS))
        world.violated('every request completes', 'a request did not complete within its timeout')
      for (const host of healthy) this.#checkLog(host)
    }
  }

  #checkLog({ node, address }: Host): void {
    const { world } = this.#deployment
    const { load, stateBytes } = world.plan
    const { firstIndex = 0, snapshotIndex = 0 } = node?.status() ?? {}
    const forFollower = (4 * Math.max(stateBytes, SNAPSHOT_BYTES)) / LOADS[load].commandBytes
    const retained = snapshotIndex - firstIndex
    if (retained > 2 * KEEP_ENTRIES + forFollower)
      world.violated('bounded log', `${address} retains ${retained} entries before its snapshot`)
  }

  async #repeat(
    send: (host: Host) => Promise<unknown>,
    hosts: readonly Host[],
    intervalMs: number,
  ): Promise<void> {
    const { clock, random } = this.#deployment.world
    while (this.#deployment.hasLoad) {
      const nextMs = clock.now + intervalMs
      await send(random.pick(hosts))
      await clock.sleep(Math.max(1, nextMs - clock.now))
    }
  }

  /** Waits for a response, and resolves with whether the request succeeded. */
  async #send(
    kind: 'writes' | 'reads',
    { address }: Host,
    response: Promise<unknown> | undefined,
  ): Promise<boolean> {
    const { world } = this.#deployment
    if (response === undefined) throw new Error(`${address} is not running`)
    const request = { atMs: world.clock.now }
    this.#pending.add(request)
    const failure = await failureOf(response)
    this.#pending.delete(request)
    if (failure !== null && request.atMs >= this.#strictFromMs)
      world.violated(`${kind} keep completing`, `at ${address}: ${failure.message}`)
    return failure === null
  }
}
