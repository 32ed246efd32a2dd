/** Rotates through a peer's addresses, moving to the next when the current address fails. */
export class AddressRotation {
  readonly #addresses: readonly string[]
  #at = 0
  /** Errors collected since the last success or complete rotation. */
  #failures: string[] = []

  /** Takes one address, or several separated by commas, in the order in which they are tried. */
  constructor(address: string) {
    this.#addresses = address.split(',')
  }

  get current(): string {
    return this.#addresses[this.#at] ?? ''
  }

  /** All addresses, starting with the one in use. */
  inOrder(): readonly string[] {
    return [...this.#addresses.slice(this.#at), ...this.#addresses.slice(0, this.#at)]
  }

  succeeded(): void {
    this.#failures = []
  }

  /**
   * Advances to the next address. Returns null if it should be tried immediately, or the combined
   * error messages once every address has failed.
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
