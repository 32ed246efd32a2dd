/** Parses `--auth-token` and loads the JWT key files. */
import { readFile } from 'node:fs/promises'
import type { EtcdAuthOptions, JwtMethod } from '@coracle/etcd-api'
import { checkJwtKeys, JWT_METHODS } from '@coracle/etcd-api/internal'
import { UsageError } from '../../base/arguments/usage.ts'
import { parseDuration } from '../../base/text/duration.ts'
import { decodeText } from '../../base/text/text-file.ts'

export type AuthToken = { readonly type: 'simple' } | JwtFiles

interface JwtFiles {
  readonly type: 'jwt'
  readonly method: JwtMethod
  readonly publicKeyFile: string | null
  readonly privateKeyFile: string | null
  readonly ttlMs: number
}

const DEFAULT_TTL = '5m'
const KNOWN = ['sign-method', 'pub-key', 'priv-key', 'ttl']

/**
 * Parses an `--auth-token` value: `simple` or `jwt,name=value,...`. Throws a {@link UsageError} if
 * it is invalid.
 */
export function parseAuthToken(text: string): AuthToken {
  const [type, ...rest] = text.split(',')
  if (type === 'simple') return { type }
  if (type !== 'jwt')
    throw new UsageError(`--auth-token must be simple or jwt,name=value,..., not '${text}'`)
  const known = rest.filter((each) => KNOWN.includes(parseOptionName(each)))
  const given = new Map(known.map((each) => nameAndValue(each)))
  if (given.size < known.length) throw new UsageError('--auth-token has a duplicate option')
  const method = JWT_METHODS.find((each) => each === given.get('sign-method'))
  if (method === undefined)
    throw new UsageError(`--auth-token needs a sign-method, one of ${JWT_METHODS.join(', ')}`)
  const publicKeyFile = given.get('pub-key') ?? null
  const privateKeyFile = given.get('priv-key') ?? null
  if (publicKeyFile === null && privateKeyFile === null)
    throw new UsageError('--auth-token needs a pub-key, a priv-key, or both')
  const ttlMs = parseDuration(given.get('ttl') ?? DEFAULT_TTL)
  if (ttlMs === null || ttlMs < 1_000)
    throw new UsageError('--auth-token: ttl must be a duration of at least 1s')
  return { type, method, publicKeyFile, privateKeyFile, ttlMs: Math.round(ttlMs) }
}

/**
 * Returns a warning for each `--auth-token` option that has no effect. Such options are not errors,
 * because etcd accepts them.
 */
export function tokenOptionWarnings(text: string): readonly string[] {
  const [type, ...rest] = text.split(',')
  const idle = type === 'jwt' ? rest.filter((each) => !KNOWN.includes(parseOptionName(each))) : rest
  return idle.map((each) => `--auth-token: ${parseOptionName(each)} has no effect with ${type}`)
}

function parseOptionName(text: string): string {
  return text.split('=', 1)[0] ?? ''
}

function nameAndValue(text: string): readonly [string, string] {
  const name = parseOptionName(text)
  const value = text.slice(name.length + 1)
  if (value !== '') return [name, value]
  throw new UsageError(`--auth-token takes ${KNOWN.join(', ')}, each with a value, not '${text}'`)
}

/** Reads the key files. Rejects if a key is unreadable or does not match the signing method. */
export async function loadAuthToken(token: AuthToken): Promise<EtcdAuthOptions['tokens'] & {}> {
  if (token.type === 'simple') return 'simple'
  const { method, publicKeyFile, privateKeyFile, ttlMs } = token
  // An HMAC secret is binary; a public or private key is PEM text.
  const read = method.startsWith('HS') ? readSecret : readKey
  const options = {
    method,
    ttlMs,
    ...(publicKeyFile === null ? {} : { publicKey: await read(publicKeyFile) }),
    ...(privateKeyFile === null ? {} : { privateKey: await read(privateKeyFile) }),
  }
  try {
    checkJwtKeys(options)
  } catch (cause) {
    throw new Error('--auth-token has an invalid key', { cause })
  }
  return options
}

async function readSecret(path: string): Promise<Uint8Array> {
  try {
    return await readFile(path)
  } catch (cause) {
    throw new Error(`--auth-token: key file ${path} cannot be read`, { cause })
  }
}

async function readKey(path: string): Promise<Uint8Array> {
  return new TextEncoder().encode(decodeText(await readSecret(path)))
}
