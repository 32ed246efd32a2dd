/** Wall-clock time and random bytes for passwords and tokens. */
import { getRandomValues } from 'node:crypto'

export interface AuthEnvironment {
  /** Unix time in milliseconds, used for token expiry. */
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
