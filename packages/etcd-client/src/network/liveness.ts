/** Detects dead connections with keepalive PINGs. */
import type { NetworkSettings } from './options.ts'

type Timing = Pick<NetworkSettings, 'keepaliveIntervalMs' | 'keepaliveTimeoutMs'>

/**
 * Counts ticks instead of elapsed time, so that a local process pause does not cause a false
 * timeout.
 */
export class Liveness {
  readonly tickMs: number
  readonly #timing: Timing
  #bytesRead = 0
  #silentMs = 0
  #sincePingMs: number | null = null
  /**
   * Allows one early PING per response. gRPC servers disconnect after three early PINGs, but reset
   * the count on each response.
   */
  #mayPingEarly = true

  constructor(timing: Timing) {
    this.#timing = timing
    this.tickMs = Math.min(timing.keepaliveTimeoutMs / 6, timing.keepaliveIntervalMs, 500)
  }

  responded(): void {
    this.#mayPingEarly = true
  }

  /** Called while streams are open. Pings early if a call is waiting, to detect failures sooner. */
  tick(bytesRead: number, isCallWaiting: boolean): 'wait' | 'ping' | 'dead' {
    const { keepaliveIntervalMs, keepaliveTimeoutMs } = this.#timing
    if (bytesRead !== this.#bytesRead) {
      this.#bytesRead = bytesRead
      this.#silentMs = 0
      this.#sincePingMs = null
      return 'wait'
    }
    if (this.#sincePingMs !== null) {
      this.#sincePingMs += this.tickMs
      return this.#sincePingMs >= keepaliveTimeoutMs ? 'dead' : 'wait'
    }
    this.#silentMs += this.tickMs
    if (this.#silentMs < keepaliveIntervalMs) {
      if (!isCallWaiting || !this.#mayPingEarly) return 'wait'
      this.#mayPingEarly = false
    }
    this.#sincePingMs = 0
    return 'ping'
  }
}
