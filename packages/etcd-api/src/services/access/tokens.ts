/** Authentication tokens. */
import type { Identity } from '@coracle/kv-state-machine'
import type { Call, Cancellable } from '../call/call.ts'

export interface Tokens extends Disposable {
  /**
   * Returns the token's user, or null if the token is invalid. The result is synchronous for an
   * already known token.
   */
  identify(token: string, call: Call): Identity | null | Promise<Identity | null>
  /**
   * Issues a token for a user whose password was verified at the given auth revision. Returns null
   * if users or roles have changed since then, in which case the caller must verify the password
   * again.
   */
  issue(user: string, revision: number, call: Cancellable): Promise<string | null>
}
