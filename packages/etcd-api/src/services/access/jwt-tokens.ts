/**
 * JSON Web Tokens (RFC 7519) that contain the user name, expiry time and auth revision. A token
 * works on every member and survives restarts. As in etcd, after any change to users or roles,
 * older tokens can no longer be used to read or write keys.
 */
import { createPrivateKey, createPublicKey, createSecretKey, type KeyObject } from 'node:crypto'
import type { Identity, KvStateMachine } from '@coracle/kv-state-machine'
import * as errors from '../../protocol/errors.ts'
import type { AuthEnvironment } from '../options/environment.ts'
import { type JwtOptions, KEYS } from '../options/jwt.ts'
import type { Tokens } from './tokens.ts'

interface Keys {
  readonly signing: KeyObject | null
  readonly verifying: KeyObject
}

interface Claims {
  readonly identity: Identity
  /** Unix time in seconds. */
  readonly notBefore: number
  /** Unix time in seconds. */
  readonly expiresAt: number
}

/**
 * The maximum number of verified tokens to cache. Verifying a signature takes about as long as a
 * put, so it should not happen on every request.
 */
const MAX_CACHED_TOKENS = 10_000

export interface JwtTokensOptions {
  readonly jwt: JwtOptions
  readonly stateMachine: KvStateMachine
  readonly environment: AuthEnvironment
}

/** Validates JWT keys without starting a server. Throws if they are invalid. */
export function checkJwtKeys(options: JwtOptions): void {
  parseKeys(options)
}

/** Throws a TypeError if a key is malformed or does not match the signing method. */
export function jwtTokens(options: JwtTokensOptions): Tokens {
  const { ttlMs = 300_000 } = options.jwt
  if (!Number.isSafeInteger(ttlMs) || ttlMs < 1_000)
    throw new RangeError(`ttlMs must be an integer of at least 1000, not ${ttlMs}`)
  return new JwtTokens(options, parseKeys(options.jwt), Math.round(ttlMs / 1_000))
}

class JwtTokens implements Tokens {
  readonly #options: JwtTokensOptions
  readonly #keys: Keys
  readonly #ttlSeconds: number
  readonly #verified = new Map<string, Claims>()

  constructor(options: JwtTokensOptions, keys: Keys, ttlSeconds: number) {
    this.#options = options
    this.#keys = keys
    this.#ttlSeconds = ttlSeconds
  }

  identify(token: string): Identity | null | Promise<Identity | null> {
    const known = this.#verified.get(token)
    return known === undefined ? this.#verify(token) : this.#ifValid(known)
  }

  async issue(user: string, revision: number): Promise<string | null> {
    const { jwt, stateMachine } = this.#options
    if (this.#keys.signing === null) throw errors.verifyOnly
    if (stateMachine.auth.revision !== revision) return null
    const { SignJWT } = await import('jose')
    return new SignJWT({ username: user, revision })
      .setProtectedHeader({ alg: jwt.method, typ: 'JWT' })
      .setExpirationTime(Math.floor(this.#now) + this.#ttlSeconds)
      .sign(this.#keys.signing)
  }

  [Symbol.dispose](): void {
    this.#verified.clear()
  }

  get #now(): number {
    return this.#options.environment.timeOfDay() / 1_000
  }

  #ifValid({ identity, notBefore, expiresAt }: Claims): Identity | null {
    const now = this.#now
    return notBefore <= now && now < expiresAt ? identity : null
  }

  async #verify(token: string): Promise<Identity | null> {
    const claims = await this.#verifyClaims(token)
    if (claims === null) return null
    const oldest = this.#verified.keys().next()
    if (this.#verified.size >= MAX_CACHED_TOKENS && !oldest.done)
      this.#verified.delete(oldest.value)
    this.#verified.set(token, claims)
    return this.#ifValid(claims)
  }

  async #verifyClaims(token: string): Promise<Claims | null> {
    try {
      const algorithms = [this.#options.jwt.method]
      const { compactVerify } = await import('jose')
      const { payload } = await compactVerify(token, this.#keys.verifying, { algorithms })
      return claimsIn(JSON.parse(new TextDecoder().decode(payload)))
    } catch {
      return null
    }
  }
}

/** Parses etcd's claims and the optional standard time claims (RFC 7519, section 4.1). */
function claimsIn(payload: unknown): Claims | null {
  if (typeof payload !== 'object' || payload === null) return null
  const { username, revision, nbf = 0, exp = Infinity } = payload as Record<string, unknown>
  if (typeof username !== 'string' || typeof nbf !== 'number' || typeof exp !== 'number')
    return null
  if (typeof revision !== 'number' || !Number.isSafeInteger(revision) || revision < 0) return null
  return { identity: { user: username, revision }, notBefore: nbf, expiresAt: exp }
}

function parseKeys({ method, publicKey, privateKey }: JwtOptions): Keys {
  const kind = KEYS[method]
  if (kind === undefined) throw new TypeError(`unknown signing method ${method}`)
  if (kind === 'secret') {
    if (privateKey === undefined || privateKey.length === 0)
      throw new TypeError(`${method} needs a secret as its private key`)
    const secret = createSecretKey(privateKey)
    return { signing: secret, verifying: secret }
  }
  const signing = privateKey === undefined ? null : readKey('private', privateKey, createPrivateKey)
  const pem = publicKey ?? privateKey
  if (pem === undefined) throw new TypeError(`${method} needs a key`)
  const verifying = readKey(publicKey === undefined ? 'private' : 'public', pem, createPublicKey)
  for (const key of [signing, verifying])
    if (key !== null && formatKeyKind(key) !== kind)
      throw new TypeError(`${method} needs a key of type ${kind}, not ${formatKeyKind(key)}`)
  return { signing, verifying }
}

function readKey(
  name: string,
  pem: Uint8Array,
  create: (key: { readonly key: Buffer; readonly format: 'pem' }) => KeyObject,
): KeyObject {
  try {
    return create({ key: Buffer.from(pem), format: 'pem' })
  } catch (cause) {
    throw new TypeError(`the ${name} key cannot be read`, { cause })
  }
}

function formatKeyKind(key: KeyObject): string {
  const curve = key.asymmetricKeyDetails?.namedCurve
  return `${key.asymmetricKeyType}${curve === undefined ? '' : ` ${curve}`}`
}
