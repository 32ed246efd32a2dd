import type { Endpoint, Network } from '@coracle/cluster'
import type { NodeId, Transport } from '@coracle/raft-core'
import { type Random, VirtualNetwork } from '@coracle/simulator/world'
import { RecordedWorld } from '../world.ts'
import { BYTES_PER_MS, ELECTION_MS, type Plan } from './plan.ts'

/** Round trips needed to open a connection: one for TCP and one for TLS. */
const HANDSHAKE_ROUND_TRIPS = 2

/**
 * The clock and network for one run. Links are reliable, with low bandwidth and configurable
 * latency.
 */
export class World extends RecordedWorld {
  readonly random: Random
  readonly plan: Plan
  readonly network: VirtualNetwork
  readonly #listeners = new Map<string, Endpoint & { readonly isAlive: () => boolean }>()

  constructor(plan: Plan, random: Random, traceLines: number) {
    super(traceLines, { tickMs: plan.tickMs, electionMs: ELECTION_MS })
    this.plan = plan
    this.random = random
    const reliable = {
      loss: 0,
      duplication: 0,
      reorders: false,
      hold: 0,
      holdMs: 0,
      streamBreak: 0,
    }
    this.network = new VirtualNetwork({
      clock: this.clock,
      random: random.derive('network'),
      conditions: {
        ...reliable,
        notice: 0,
        minDelayMs: plan.roundTripMs / 2,
        meanDelayMs: 1,
        bytesPerMs: BYTES_PER_MS,
        hasBulkLane: plan.hasBulkLane,
      },
      injected() {},
      misunderstood: (why) => this.violated('messages decode', why),
    })
  }

  /** Sleeps for the given number of election timeouts. */
  sleepTimeouts(timeouts: number): Promise<void> {
    return this.clock.sleep(timeouts * ELECTION_MS)
  }

  /** Creates the simulated `Network` that is passed to `startMember`. */
  connect(attach: (id: NodeId) => Transport, isAlive: () => boolean): Network {
    return {
      attach: (endpoint) => {
        this.#listeners.set(endpoint.address, { ...endpoint, isAlive })
        return {
          transport: attach(endpoint.id),
          request: (address, request) => this.#request(endpoint, address, request),
          async [Symbol.asyncDispose]() {},
        }
      },
    }
  }

  #request(from: Endpoint, address: string, request: string): Promise<string> {
    const { clock, network, plan } = this
    const handshakeMs = HANDSHAKE_ROUND_TRIPS * plan.roundTripMs
    return new Promise((resolve, reject) => {
      clock.after(from.timeoutMs, () => reject(new Error('timed out')))
      clock.after(handshakeMs + network.delay(), () => {
        const to = this.#listeners.get(address)
        if (!to?.isAlive() || network.isCut(from.id, to.id) || network.isCut(to.id, from.id)) return
        to.reply(request).then(
          (reply) => clock.after(network.delay(), () => resolve(reply)),
          reject,
        )
      })
    })
  }
}
