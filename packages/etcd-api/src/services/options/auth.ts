/** Authentication options and defaults. */
import { checkOptional, wrongType } from '@coracle/raft-core/checks'
import { type AuthEnvironment, systemAuthEnvironment } from './environment.ts'
import type { JwtOptions } from './jwt.ts'
import { checkWholeNumber } from './whole-number.ts'

/** How users are authenticated, once authentication is enabled. */
export interface EtcdAuthOptions {
  /** The token type: opaque server-side tokens (`simple`) or JWT. Default: `simple`. */
  readonly tokens?: 'simple' | JwtOptions
  /** Idle timeout for simple tokens, in milliseconds. Default: 5 minutes. */
  readonly tokenTtlMs?: number
  /** The bcrypt cost factor, from 4 to 31. Each increment doubles the hashing time. Default: 10. */
  readonly bcryptCost?: number
  /**
   * If true, a client that sends no token is authenticated as the user named in its verified
   * certificate's common name. Default false.
   */
  readonly clientCertificates?: boolean
  /** Source of time and randomness. Default: the system clock and secure random bytes. */
  readonly environment?: AuthEnvironment
}

export function resolveAuth(options: EtcdAuthOptions): Required<EtcdAuthOptions> {
  const { tokens = 'simple', tokenTtlMs = 300_000, bcryptCost = 10 } = options
  const { clientCertificates = false, environment = systemAuthEnvironment() } = options
  checkOptional(options, { clientCertificates: 'boolean' })
  if (tokens !== 'simple' && typeof tokens !== 'object')
    throw wrongType('auth.tokens', "'simple' or a JWT options object", tokens)
  checkWholeNumber('tokenTtlMs', tokenTtlMs, 1)
  if (!Number.isInteger(bcryptCost) || bcryptCost < 4 || bcryptCost > 31)
    throw new RangeError(`bcryptCost must be an integer from 4 to 31, not ${bcryptCost}`)
  return { tokens, tokenTtlMs, bcryptCost, clientCertificates, environment }
}
