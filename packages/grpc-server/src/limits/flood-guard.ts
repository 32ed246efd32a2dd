/**
 * Rate limits for abusive frames (RFC 9113, section 10.5): PING and SETTINGS floods, Rapid Reset
 * (CVE-2023-44487) and MadeYouReset (CVE-2025-8671).
 */
import { ErrorCode, Http2Error } from '../http2/frames.ts'
import type { GrpcLimits } from '../options.ts'
import { TokenBucket } from './token-bucket.ts'
import { PingPolicy } from './ping-policy.ts'

/** Rate limit for control frames: burst size and sustained rate. Each new call resets the limit. */
const CONTROL_BURST = 1_000
const CONTROLS_PER_SECOND = 100
/** Burst allowance for stream resets, in seconds at the configured rate. */
const RESET_BURST_SECONDS = 5
/** How long after its first response a stream counts as established. */
const ESTABLISHED_MS = 1_000

/**
 * Closes the connection with ENHANCE_YOUR_CALM when a limit is exceeded. Legitimate replies to
 * server frames are exempt, so that server traffic cannot exhaust the client's quota.
 */
export class FloodGuard {
  readonly #controls = new TokenBucket(CONTROL_BURST, CONTROLS_PER_SECOND)
  readonly #resets: TokenBucket
  readonly #pings: PingPolicy
  /** Remaining allowance for RST_STREAM frames that race with the end of a stream. */
  #lateResetsAllowed = 0

  constructor({ maxResetsPerSecond, keepaliveMinTimeMs }: GrpcLimits) {
    this.#resets = new TokenBucket(maxResetsPerSecond * RESET_BURST_SECONDS, maxResetsPerSecond)
    this.#pings = new PingPolicy(keepaliveMinTimeMs)
  }

  /** Resets the control frame limit when a call starts. */
  callStarted(): void {
    this.#controls.refill()
  }

  countControl(): void {
    if (!this.#controls.take()) throw enhanceYourCalm('too many control frames')
  }

  streamOpened(): void {
    this.#lateResetsAllowed += 1
  }

  /**
   * Counts an RST_STREAM on a closed stream. One per stream is allowed, since a reset can race with
   * the end of the call.
   */
  countLateReset(): void {
    if (this.#lateResetsAllowed > 0) this.#lateResetsAllowed -= 1
    else this.countControl()
  }

  /**
   * Counts a client's RST_STREAM on an open stream, unless the stream is established. A response
   * alone is not enough, because a handler may send one as soon as it reads the request.
   */
  countCancellation(answeredAt: number | null): void {
    if (answeredAt === null || performance.now() - answeredAt < ESTABLISHED_MS) this.countReset()
  }

  countReset(): void {
    if (!this.#resets.take()) throw enhanceYourCalm('too many streams reset')
  }

  /**
   * Counts a PING. It is exempt if the server sent HEADERS or DATA since the last ping (`hasSent`),
   * because clients ping while receiving data to estimate the bandwidth-delay product.
   */
  countPing(openStreams: number, hasSent: boolean): void {
    if (hasSent) return this.#pings.resetStrikes()
    this.countControl()
    if (!this.#pings.allows(openStreams)) throw enhanceYourCalm('too_many_pings')
  }
}

function enhanceYourCalm(message: string): Http2Error {
  return new Http2Error(ErrorCode.ENHANCE_YOUR_CALM, message)
}
