/**
 * Stores valid tokens and their expiry times. They are replicated so that restarted and new members
 * accept them. Only digests are stored, so snapshots and backups do not leak tokens.
 */
import type { KeptToken } from '../commands/auth-types.ts'

/** Maximum number of stored tokens. Above this limit, the tokens closest to expiry are evicted. */
const MAX_TOKENS = 10_000
/**
 * Number of tokens left after eviction. Evicting in batches avoids sorting the tokens on every
 * insert.
 */
const KEPT_TOKENS = 9_000

export class TokenStore {
  readonly #tokens = new Map<string, KeptToken>()

  get(digest: string): KeptToken | null {
    return this.#tokens.get(digest) ?? null
  }

  /**
   * Adds tokens, then deletes all tokens that have expired by `now`. Adding an existing token may
   * extend its lifetime, but never shortens it.
   */
  keep(tokens: readonly KeptToken[], now: number): void {
    for (const token of tokens)
      if (token.until > (this.get(token.digest)?.until ?? 0)) this.#tokens.set(token.digest, token)
    for (const { digest, until } of this.#tokens.values())
      if (until <= now) this.#tokens.delete(digest)
    if (this.#tokens.size <= MAX_TOKENS) return
    for (const { digest } of this.all().sort(lastFirst).slice(KEPT_TOKENS))
      this.#tokens.delete(digest)
  }

  deleteOf(user: string): void {
    for (const token of this.#tokens.values())
      if (token.user === user) this.#tokens.delete(token.digest)
  }

  clear(): void {
    this.#tokens.clear()
  }

  all(): KeptToken[] {
    return [...this.#tokens.values()]
  }
}

function lastFirst(a: KeptToken, b: KeptToken): number {
  if (a.until !== b.until) return b.until - a.until
  return a.digest < b.digest ? -1 : 1
}
