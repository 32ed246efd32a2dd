/** JWT options. */

/** Maps each signing method to the key type and elliptic curve that it requires. */
export const KEYS = {
  RS256: 'rsa',
  RS384: 'rsa',
  RS512: 'rsa',
  PS256: 'rsa',
  PS384: 'rsa',
  PS512: 'rsa',
  ES256: 'ec prime256v1',
  ES384: 'ec secp384r1',
  ES512: 'ec secp521r1',
  HS256: 'secret',
  HS384: 'secret',
  HS512: 'secret',
  EdDSA: 'ed25519',
} as const

export type JwtMethod = keyof typeof KEYS

/** All supported JWT signing methods. */
export const JWT_METHODS: readonly JwtMethod[] = Object.keys(KEYS) as JwtMethod[]

export interface JwtOptions {
  readonly method: JwtMethod
  /** PEM-encoded public key. Derived from `privateKey` by default. Not used with HMAC methods. */
  readonly publicKey?: Uint8Array
  /**
   * PEM-encoded private key, or the HMAC secret. If omitted, tokens can be verified but not issued.
   */
  readonly privateKey?: Uint8Array
  /** Token lifetime in milliseconds, rounded to seconds. Default 5 minutes. */
  readonly ttlMs?: number
}
