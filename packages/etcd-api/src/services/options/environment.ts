/** Wall-clock time and random bytes for passwords and tokens. */
import { getRandomValues } from 'node:crypto'

export interface AuthEnvironment {
  /** Milliseconds since 1970 by the wall clock, which the expiry times of signed tokens refer to. */
  timeOfDay(): number
  /** Cryptographically secure random bytes. */
  randomBytes(length: number): Uint8Array
}

export function systemAuthEnvironment(): AuthEnvironment {
  return {
    timeOfDay: () => Date.now(),
    randomBytes: (length) => getRandomValues(new Uint8Array(length)),
  }
}
