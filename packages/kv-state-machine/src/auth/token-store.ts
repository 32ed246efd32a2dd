/**
 * Valid tokens and their expiry times. They are replicated, so that restarted and new members
 * accept them. Only digests are stored, which are useless to a reader of a snapshot or a backup.
 */
import type { KeptToken } from '../commands/auth-types.ts'

/**
 * The maximum number of tokens. Beyond it, those with the earliest expiry are deleted; tokens in
 * use expire last.
 */
const MAX_TOKENS = 10_000
/** The number left after a deletion, so that sorting is rare. */
const KEPT_TOKENS = 9_000

export class TokenStore {
  readonly #tokens = new Map<string, KeptToken>()

  get(digest: string): KeptToken | null {
    return this.#tokens.get(digest) ?? null
  }

  /** Adds tokens, and deletes those expired at `now`. The expiry of a token is never reduced. */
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
