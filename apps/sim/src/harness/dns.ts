import type { VirtualClock } from '@coracle/simulator/internal'

/** Simulated DNS. A name without a record is a literal address, and needs no lookup. */
export class Dns {
  /** The addresses of each name. A record can also point a host's name to another host. */
  readonly records: Map<string, () => readonly string[]> = new Map()
  /** Whether a lookup of `name` by the host at address `from` fails. */
  fails: (name: string, from: string) => boolean = () => false
  /** The duration of each lookup. */
  delayMs = 0
  readonly #clock: VirtualClock

  constructor(clock: VirtualClock) {
    this.#clock = clock
  }

  async lookUp(name: string, from: string): Promise<readonly string[]> {
    if (!this.records.has(name)) return [name]
    if (this.delayMs > 0) await this.#clock.sleep(this.delayMs)
    if (this.fails(name, from)) throw new Error(`getaddrinfo EAI_AGAIN ${name}`)
    return this.records.get(name)?.() ?? [name]
  }

  /** Returns the address of an open connection to `name`, which DNS faults do not affect. */
  route(name: string): string {
    return this.records.get(name)?.()[0] ?? name
  }

  endFaults(): void {
    this.fails = () => false
    this.delayMs = 0
  }
}
