import dns from 'node:dns'

type Respond = (error: Error | null, found: dns.LookupAddress[]) => void

/**
 * The result of a lookup that takes less than this is not cached, because the connection attempt
 * that started the lookup can still use it.
 */
const SLOW_MS = 250

/**
 * Lets connection attempts share a lookup, which cannot be cancelled and may outlast them. The
 * result of a slow lookup is cached for as long as the lookup took, so that the next attempt can
 * use it.
 */
export class Lookups {
  readonly #waiting = new Map<string, Respond[]>()
  readonly #kept = new Map<
    string,
    { readonly found: dns.LookupAddress[]; readonly until: number }
  >()

  find(host: string, options: dns.LookupOptions, respond: Respond): void {
    const started = performance.now()
    const kept = this.#kept.get(host)
    if (kept !== undefined && started < kept.until)
      return process.nextTick(respond, null, kept.found)
    const waiting = this.#waiting.get(host) ?? []
    if (waiting.push(respond) > 1) return
    this.#waiting.set(host, waiting)
    dns.lookup(host, { ...options, all: true }, (error, found) => {
      const now = performance.now()
      if (!error && now - started >= SLOW_MS)
        this.#kept.set(host, { found, until: 2 * now - started })
      this.#waiting.delete(host)
      for (const each of waiting) each(error, found)
    })
  }
}
