/** Tracks a connection's keepalive and idle timeouts. */
import type { GrpcLimits } from '../options.ts'

export class Keepalive {
  readonly #limits: GrpcLimits
  #hasRead = true
  #lastReadAt = 0
  #pingSentAt: number | null = null
  #idleSince: number | null = null

  constructor(limits: GrpcLimits) {
    this.#limits = limits
  }

  /** Records read activity. This is a hot path, so reading the clock is deferred to `due`. */
  read(): void {
    this.#hasRead = true
  }

  /**
   * The action due at `now`: a keepalive ping, a GOAWAY after the idle timeout, or closing the
   * connection after an unanswered ping.
   */
  due(now: number, isIdle: boolean): 'nothing' | 'ping' | 'go-away' | 'destroy' {
    if (this.#hasRead) {
      this.#hasRead = false
      this.#lastReadAt = now
      this.#pingSentAt = null
    }
    const { keepaliveIntervalMs, keepaliveTimeoutMs, maxIdleMs } = this.#limits
    if (isIdle) this.#idleSince ??= now
    else this.#idleSince = null
    if (this.#pingSentAt !== null && now - this.#pingSentAt >= keepaliveTimeoutMs) return 'destroy'
    if (maxIdleMs > 0 && this.#idleSince !== null && now - this.#idleSince >= maxIdleMs)
      return 'go-away'
    if (this.#pingSentAt !== null || now - this.#lastReadAt < keepaliveIntervalMs) return 'nothing'
    this.#pingSentAt = now
    return 'ping'
  }
}
