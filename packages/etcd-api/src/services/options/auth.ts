/** The options of authentication, and their defaults. */
import { checkOptional, wrongType } from '@coracle/raft-core/checks'
import { type AuthEnvironment, systemAuthEnvironment } from './environment.ts'
import type { JwtOptions } from './jwt.ts'
import { checkWholeNumber } from './whole-number.ts'

/** How users are authenticated, once authentication is enabled. */
export interface EtcdAuthOptions {
  /** The type of tokens: opaque ones that the members keep, or signed ones (JWT). Default `simple`. */
  readonly tokens?: 'simple' | JwtOptions
  /** The time from the last use of a simple token to its expiry, in milliseconds. Default 5 minutes. */
  readonly tokenTtlMs?: number
  /** The cost of bcrypt, from 4 to 31; each step doubles it. Default 10. */
  readonly bcryptCost?: number
  /** Authenticate clients without a token by the common name of their verified certificate. Default false. */
  readonly clientCertificates?: boolean
  /** Default: wall-clock time and secure random bytes. */
  readonly environment?: AuthEnvironment
}

export function resolveAuth(options: EtcdAuthOptions): Required<EtcdAuthOptions> {
  const { tokens = 'simple', tokenTtlMs = 300_000, bcryptCost = 10 } = options
  const { clientCertificates = false, environment = systemAuthEnvironment() } = options
  checkOptional(options, { clientCertificates: 'boolean' })
  if (tokens !== 'simple' && typeof tokens !== 'object')
    throw wrongType('auth.tokens', "'simple' or the options of JWT", tokens)
  checkWholeNumber('tokenTtlMs', tokenTtlMs, 1)
  if (!Number.isInteger(bcryptCost) || bcryptCost < 4 || bcryptCost > 31)
    throw new RangeError(`bcryptCost must be a whole number from 4 to 31, not ${bcryptCost}`)
  return { tokens, tokenTtlMs, bcryptCost, clientCertificates, environment }
}
