import type { Endpoint } from '@coracle/cluster'
import type { World } from './world.ts'

/**
 * Delivers requests between members, subject to the virtual network's latency, loss and partitions.
 */
export class RequestRouter {
  /** The running members, by address. */
  readonly endpoints: Map<string, Endpoint> = new Map()
  /** Called when a response is sent. Returns an extra delay in milliseconds. */
  onReply: (address: string, reply: string) => number = () => 0
  readonly #world: World

  constructor(world: World) {
    this.#world = world
  }

  send(from: Endpoint, address: string, request: string): Promise<string> {
    const { clock, network } = this.#world
    return new Promise((resolve, reject) => {
      const unlessDead = (settle: () => void) => (): void => {
        if (this.#isRunning(from)) settle()
      }
      const deliver = async (): Promise<void> => {
        const to = this.endpoints.get(address)
        if (to === undefined)
          return this.#transmit(
            0,
            unlessDead(() => reject(new Error('refused'))),
          )
        if (network.isCut(from.id, to.id)) return
        const reply = await to.reply(request)
        if (!this.#isRunning(to) || network.isCut(to.id, from.id)) return
        this.#transmit(
          this.onReply(address, reply),
          unlessDead(() => resolve(reply)),
        )
      }
      if (!this.#isRunning(from)) return
      clock.after(
        from.timeoutMs,
        unlessDead(() => reject(new Error('timed out'))),
      )
      this.#transmit(0, () => this.#world.spawn(deliver()))
    })
  }

  #isRunning(endpoint: Endpoint): boolean {
    return this.endpoints.get(endpoint.address) === endpoint
  }

  #transmit(extraMs: number, arrive: () => void): void {
    const { clock, network, random } = this.#world
    const { loss, hold, holdMs } = network.conditions
    // Use lower loss and delay rates than for Raft messages. Otherwise cluster bootstrap, which
    // needs two successful request rounds, would rarely complete.
    if (random.chance(loss / 4)) return
    const heldMs = random.chance(hold / 4) ? random.next() * holdMs : 0
    clock.after(network.delay() + heldMs + extraMs, arrive)
  }
}
