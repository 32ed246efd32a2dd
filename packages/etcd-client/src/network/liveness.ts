/** Decides when a silent connection gets a PING, and when it is dead. */
import type { NetworkSettings } from './options.ts'

type Timing = Pick<NetworkSettings, 'keepaliveIntervalMs' | 'keepaliveTimeoutMs'>

/** It counts ticks and reads no clock, so that a pause of this process is not held against the member. */
export class Liveness {
  readonly tickMs: number
  readonly #timing: Timing
  #bytesRead = 0
  #silentMs = 0
  #sincePingMs: number | null = null
  /**
   * A server ends the connection at the third PING that comes too soon, and forgives them whenever it
   * responds. So each response pays for one early PING.
   */
  #mayPingEarly = true

  constructor(timing: Timing) {
    this.#timing = timing
    this.tickMs = Math.min(timing.keepaliveTimeoutMs / 6, timing.keepaliveIntervalMs, 500)
  }

  responded(): void {
    this.#mayPingEarly = true
  }

  /** Called while streams are open. A call that waits cannot afford the whole keepalive interval. */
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
