import type { Random } from '@coracle/simulator/internal'
import { ACCESS_CHANGES } from './access.ts'
import type { Caller, ClientPort } from './client-port.ts'
import type { Host } from './host.ts'
import { KEYS_OF_LEASE, type Request, REQUESTS, SNAPSHOT } from './requests.ts'
import { ResponseChecker } from './response-checker.ts'
import type { World } from './world.ts'

const CALLERS: readonly Caller[] = ['anonymous', 'anonymous', 'reader', 'reader', 'root']

/** Clients of the etcd API. They call a member when it is most likely to be behind. */
export class Clients {
  readonly #world: World
  readonly #hosts: readonly Host[]
  readonly #checker: ResponseChecker
  readonly #restarts: Random

  constructor(world: World, hosts: readonly Host[]) {
    this.#world = world
    this.#hosts = hosts
    this.#checker = new ResponseChecker(world)
    this.#restarts = world.random.derive('restarts')
  }

  /** Calls a member as soon as it listens, or a little later during its startup. */
  onListen(host: Host, port: ClientPort): void {
    const { clock, random } = this.#world
    this.#checker.follow(port, host.disk)
    // Snapshots are expensive, so request one only if there is data to reveal.
    if (port.stateMachine.revision > 1) this.#send(host, 'anonymous', SNAPSHOT)
    clock.after(random.next() * random.pick([0, 0, 100, 2_000]), () => this.#sendRandom(host))
  }

  /** Requests a member's state before a leader can confirm the end of its log. */
  onServePeers(port: ClientPort, download: () => Promise<boolean>): void {
    const check = this.#checker.expect(port, 'anonymous', 'state download', 'local')
    this.#world.spawn(download().then((isAdmitted) => isAdmitted && check(null, 'root')))
  }

  /**
   * Keeps changing access while faults are injected. Calls every member after each change. Some
   * members restart first, before they have stored that the change is committed.
   */
  async changeAccess(): Promise<void> {
    const world = this.#world
    while (world.hasFaults) {
      const target = world.random.pick(this.#hosts)
      const { name, port } = target
      const [kind, change] = world.random.pick(Object.entries(ACCESS_CHANGES))
      const callMembers = (): void => {
        if (kind !== 'lease' && world.hasFaults && this.#restarts.chance(0.3)) {
          world.record('fault: restart after an access change', name)
          target.crash()
          target.resume()
        }
        for (const host of this.#hosts)
          if (kind === 'lease') this.#send(host, 'reader', KEYS_OF_LEASE)
          else this.#sendRandom(host)
      }
      if (port !== null) {
        world.record(`fault: ${kind} changed`, name)
        world.spawn(change(port).then(callMembers))
      }
      await world.sleepUpTo(2_000)
    }
  }

  #sendRandom(host: Host): void {
    const { random } = this.#world
    const caller = random.pick(CALLERS)
    for (const request of REQUESTS) if (random.chance(0.3)) this.#send(host, caller, request)
  }

  #send(host: Host, caller: Caller, request: Request): void {
    const world = this.#world
    const { port, process } = host
    if (port === null || process === null) return
    const check = this.#checker.expect(port, caller, request.name, request.freshness)
    world.network.deliver(process, () => {
      if (host.port === port) world.spawn(request.send(port, caller, check, world))
    })
  }
}
