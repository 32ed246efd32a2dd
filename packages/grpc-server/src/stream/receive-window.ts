/** Inbound flow control (RFC 9113, section 5.2) and content-length validation. */
export class ReceiveWindow {
  readonly #bytes: number
  #left: number
  /** Bytes received since the last WINDOW_UPDATE. */
  #unacknowledged = 0
  /** Body bytes still expected, or -1 if the request has no content-length. */
  #remainingContent: number

  // Flow control and content-length share one object to save an allocation per call.
  constructor(bytes: number, contentLength: number | null = null) {
    this.#bytes = bytes
    this.#left = bytes
    this.#remainingContent = contentLength ?? -1
  }

  /** Counts received bytes. False if the client has exceeded its window. */
  take(bytes: number): boolean {
    this.#left -= bytes
    this.#unacknowledged += bytes
    return this.#left >= 0
  }

  /** Returns the WINDOW_UPDATE increment, or 0 if fewer than `minBytes` are unacknowledged. */
  credit(minBytes: number = this.#bytes / 2): number {
    const bytes = this.#unacknowledged
    if (bytes < minBytes) return 0
    this.#left += bytes
    this.#unacknowledged = 0
    return bytes
  }

  /** Counts body bytes, excluding padding. Returns false if the content-length is exceeded. */
  countContent(bytes: number): boolean {
    if (this.#remainingContent < 0) return true
    this.#remainingContent -= bytes
    return this.#remainingContent >= 0
  }

  get hasAllContent(): boolean {
    return this.#remainingContent <= 0
  }
}
