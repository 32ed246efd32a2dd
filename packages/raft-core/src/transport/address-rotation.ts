/** Rotates through a peer's addresses, moving to the next when the current address fails. */
export class AddressRotation {
  readonly #addresses: readonly string[]
  #at = 0
  /**
   * Connection errors so far. Cleared after a successful connection, or once every address has
   * failed.
   */
  #failures: string[] = []

  /** `address` is a comma-separated list of one or more addresses. They are tried in order. */
  constructor(address: string) {
    this.#addresses = address.split(',')
  }

  get current(): string {
    return this.#addresses[this.#at] ?? ''
  }

  /** Returns all addresses, starting with the current address. */
  inOrder(): readonly string[] {
    return [...this.#addresses.slice(this.#at), ...this.#addresses.slice(0, this.#at)]
  }

  succeeded(): void {
    this.#failures = []
  }

  /**
   * Records a failure and advances to the next address. Returns null if untried addresses remain,
   * in which case the caller should retry immediately. Otherwise, returns the combined error
   * messages.
   */
  failed(why: string): string | null {
    const isOnly = this.#addresses.length === 1
    this.#failures.push(isOnly ? why : `${this.current}: ${why}`)
    this.#at = (this.#at + 1) % this.#addresses.length
    if (this.#failures.length < this.#addresses.length) return null
    // Sort the errors, so that a persistent failure always produces the same message.
    return this.#failures.splice(0).toSorted().join('; ')
  }
}
