/** The options of the network carrier, and their defaults. */
import { type ConnectionOptions, createSecureContext, type SecureContextOptions } from 'node:tls'
import { checkObject, list, positive, text } from '../arguments.ts'
import { type Endpoint, parseEndpoint } from './endpoint.ts'
import { checkHostName, trustAuthorities } from './trust.ts'

/** As for `tls.connect`: `ca`, and `cert` and `key` for a client certificate, as PEM and not as paths. */
export interface ClientTls
  extends
    SecureContextOptions,
    Pick<ConnectionOptions, 'servername' | 'rejectUnauthorized' | 'checkServerIdentity'> {}

export interface NetworkOptions {
  /**
   * The members: `host:port`, `http(s)://host:port` or `unix(s)://path`, as a list or joined by commas.
   * The client uses the first until it fails, then the next. Default `127.0.0.1:2379`.
   */
  readonly endpoints?: string | readonly string[] | undefined
  /**
   * Turns TLS on for endpoints without a scheme; `http://` stays plain. A function is asked before each
   * connection, for certificates that are renewed. Default: Node's CAs for `https://`.
   */
  readonly tls?: ClientTls | (() => ClientTls) | undefined
  /** The time for one endpoint to complete all handshakes, in milliseconds. Default 3,000. */
  readonly connectTimeoutMs?: number | undefined
  /**
   * A connection with open streams gets a PING after this much silence, in milliseconds. It must exceed
   * the members' `--grpc-keepalive-min-time` of 5 s. Default 10,000.
   */
  readonly keepaliveIntervalMs?: number | undefined
  /** A connection is given up after this much silence after a PING, in milliseconds. Default 3,000. */
  readonly keepaliveTimeoutMs?: number | undefined
}

export const NETWORK_OPTIONS: readonly (keyof NetworkOptions)[] = [
  'endpoints',
  'tls',
  'connectTimeoutMs',
  'keepaliveIntervalMs',
  'keepaliveTimeoutMs',
]

export interface NetworkSettings {
  readonly endpoints: readonly Endpoint[]
  readonly tls: () => ConnectionOptions
  readonly connectTimeoutMs: number
  readonly keepaliveIntervalMs: number
  readonly keepaliveTimeoutMs: number
}

export function resolveNetwork(options: NetworkOptions): NetworkSettings {
  const { endpoints = '127.0.0.1:2379', tls, connectTimeoutMs = 3_000 } = options
  const { keepaliveIntervalMs = 10_000, keepaliveTimeoutMs = 3_000 } = options
  const names = typeof endpoints === 'string' ? endpoints.split(',') : list('endpoints', endpoints)
  if (names.length === 0) throw new RangeError('endpoints must have at least one address')
  return {
    endpoints: names.map((name) =>
      parseEndpoint(text('an endpoint', name).trim(), tls !== undefined),
    ),
    tls: tlsSource(tls),
    connectTimeoutMs: positive('connectTimeoutMs', connectTimeoutMs),
    keepaliveIntervalMs: positive('keepaliveIntervalMs', keepaliveIntervalMs),
    keepaliveTimeoutMs: positive('keepaliveTimeoutMs', keepaliveTimeoutMs),
  }
}

function tlsSource(tls: NetworkOptions['tls']): () => ConnectionOptions {
  if (typeof tls === 'function') return () => parseTls(tls())
  const parsed = tls === undefined ? { checkServerIdentity: checkHostName } : parseTls(tls)
  return () => parsed
}

function parseTls(tls: ClientTls): ConnectionOptions {
  checkObject('tls', tls)
  // Node takes a path for a list of no certificates, and then trusts nobody.
  for (const name of ['ca', 'cert', 'key'] as const)
    if (typeof tls[name] === 'string' && !tls[name].includes('-----BEGIN'))
      throw new TypeError(`tls.${name} must be the content of a PEM file, not its path`)
  if ((tls.cert === undefined) !== (tls.key === undefined))
    throw new TypeError('tls.cert and tls.key must be given together')
  const { ca, allowPartialTrustChain = true } = tls
  const { checkServerIdentity = (host, certificate) => checkHostName(host, certificate, ca) } = tls
  // Not for the default CAs: with that option, Node 20 forgets those of NODE_EXTRA_CA_CERTS.
  const context = ca ? { ...tls, ...trustAuthorities(ca), allowPartialTrustChain } : tls
  // Who names a CA wants it checked, even if NODE_TLS_REJECT_UNAUTHORIZED=0 is set for another API.
  const strict = ca ? { rejectUnauthorized: true } : {}
  return { ...strict, ...tls, checkServerIdentity, secureContext: createSecureContext(context) }
}
