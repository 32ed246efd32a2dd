/** Builds the client and peer TLS configurations from flags. */
import { join } from 'node:path'
import type { SecureVersion } from 'node:tls'
import { UsageError } from '../../base/arguments/usage.ts'
import type { SecuritySettings, TlsVersion } from '../flags/security.ts'
import { isTooWeak, openSslName } from './ciphers.ts'

export interface TlsConfig {
  /**
   * Whether this configuration is for client or peer connections. Used in log and error messages.
   */
  readonly side: 'clients' | 'members'
  readonly certFile: string
  readonly keyFile: string
  /** The client certificate for outgoing connections. If null, the server certificate is used. */
  readonly calling: { readonly certFile: string; readonly keyFile: string } | null
  /** The trusted CA file, or null to use Node's default CAs. */
  readonly trustedCaFile: string | null
  readonly crlFile: string | null
  /**
   * The host name to verify peer certificates against. If null, the host in the peer URL is used.
   */
  readonly serverName: string | null
  /** Whether incoming connections need a client certificate. */
  readonly requiresCertificate: boolean
  /** The allowed certificate common names. An empty list allows any name. */
  readonly allowedCommonNames: readonly string[]
  readonly allowedHostnames: readonly string[]
  /** Whether the SAN of a client certificate must match the source address. */
  readonly checksCallerAddress: boolean
  /**
   * Settings for self-signed certificates, which provide encryption but no authentication. Null if
   * the operator supplies the certificates.
   */
  readonly selfSigned: { readonly hosts: readonly string[]; readonly years: number } | null
  readonly minVersion: SecureVersion
  readonly maxVersion: SecureVersion
  /** An OpenSSL cipher list, or null for Node's default. */
  readonly ciphers: string | null
}

/** Non-TLS settings that are needed to build a TLS configuration. */
export interface TlsContext {
  readonly dataDir: string
  /** Whether any listen URL uses HTTPS. */
  readonly isWanted: boolean
  /** The DNS discovery domain, or null if DNS discovery is disabled. */
  readonly srvDomain: string | null
  /** Subject alternative names for a generated certificate. */
  readonly hosts: readonly string[]
}

/**
 * Builds the TLS configuration for client connections, or returns null if TLS is not used. Throws a
 * {@link UsageError} for invalid flags.
 */
export function resolveClientTls(
  settings: SecuritySettings,
  context: TlsContext,
): TlsConfig | null {
  const common = resolveProtocol(settings)
  if (!context.isWanted) return null
  const pair = resolveKeyPair(settings, 'cert-file', 'key-file')
  const isAuto = settings['auto-tls'] && pair === null
  const files = pair ?? (isAuto ? selfSignedFiles(context.dataDir, 'client') : null)
  if (files === null) return null
  const trustedCaFile = settings['trusted-ca-file'] || null
  return {
    ...common,
    ...files,
    side: 'clients',
    calling: null,
    serverName: null,
    trustedCaFile,
    crlFile: settings['client-crl-file'] || null,
    // As in etcd, a CA file implies that client certificates are required.
    requiresCertificate: settings['client-cert-auth'] || trustedCaFile !== null,
    allowedCommonNames: settings['client-cert-allowed-cn'],
    allowedHostnames: settings['client-cert-allowed-hostname'],
    checksCallerAddress: false,
    selfSigned: isAuto ? resolveSelfSigned(settings, context) : null,
  }
}

/**
 * Builds the TLS configuration for peer connections. A member that listens without TLS still uses
 * this configuration to connect to HTTPS peers.
 */
export function resolvePeerTls(settings: SecuritySettings, context: TlsContext): TlsConfig | null {
  const common = resolveProtocol(settings)
  const pair = resolveKeyPair(settings, 'peer-cert-file', 'peer-key-file')
  const isAuto = settings['peer-auto-tls'] && pair === null
  const allowedCommonNames = settings['peer-cert-allowed-cn']
  const allowedHostnames = settings['peer-cert-allowed-hostname']
  if (allowedCommonNames.length > 0 && allowedHostnames.length > 0)
    throw new UsageError(
      '--peer-cert-allowed-cn and --peer-cert-allowed-hostname are mutually exclusive',
    )
  const files =
    pair ?? (isAuto && context.isWanted ? selfSignedFiles(context.dataDir, 'peer') : null)
  if (files === null) return null
  const trustedCaFile = settings['peer-trusted-ca-file'] || null
  const requiresCertificate = settings['peer-client-cert-auth'] || trustedCaFile !== null
  if (isAuto && requiresCertificate)
    throw new UsageError(
      '--peer-auto-tls generates self-signed certificates, which cannot be verified: remove --peer-client-cert-auth and --peer-trusted-ca-file',
    )
  return {
    ...common,
    ...files,
    side: 'members',
    calling: resolveKeyPair(settings, 'peer-client-cert-file', 'peer-client-key-file'),
    // With DNS discovery and no private CA, require peer certificates to be valid for the discovery
    // domain, as etcd does. Otherwise a forged SRV record could point to any host that has a
    // publicly trusted certificate.
    serverName: isAuto || trustedCaFile !== null ? null : context.srvDomain,
    trustedCaFile,
    crlFile: settings['peer-crl-file'] || null,
    requiresCertificate,
    allowedCommonNames,
    allowedHostnames,
    checksCallerAddress: !settings['peer-skip-client-san-verification'],
    selfSigned: isAuto ? resolveSelfSigned(settings, context) : null,
  }
}

/**
 * Returns warnings for weak cipher suites, and for TLS flags that are ignored because no listen URL
 * uses HTTPS or because callers need no certificate.
 */
export function tlsWarnings(
  settings: SecuritySettings,
  isWanted: { readonly clients: boolean; readonly members: boolean },
): readonly string[] {
  const given = (names: readonly (keyof SecuritySettings)[]): readonly string[] =>
    names.filter((name) => isGiven(settings[name])).map((name) => `--${name}`)
  const clients = isWanted.clients ? [] : given(CLIENT_TLS)
  const members = isWanted.members ? [] : given(PEER_TLS)
  const unenforced = (side: 'client' | 'peer', ca: FileFlag): readonly string[] =>
    settings[ca] !== ''
      ? []
      : given([`${side}-crl-file`, `${side}-cert-allowed-cn`, `${side}-cert-allowed-hostname`]).map(
          (flag) => `${flag} keeps nobody out, because ${side}s need no certificate: set --${ca}`,
        )
  const idle = 'no listen URL is https'
  const weak = settings['cipher-suites'].filter(isTooWeak)
  return [
    ...weak.map((suite) => `--cipher-suites: ${suite} is too weak and is disabled`),
    ...(isWanted.clients && !settings['client-cert-auth']
      ? unenforced('client', 'trusted-ca-file')
      : []),
    ...(isWanted.members && !settings['peer-client-cert-auth']
      ? unenforced('peer', 'peer-trusted-ca-file')
      : []),
    ...(clients.length > 0
      ? [`TLS for clients is disabled: ${idle}; ignored: ${clients.join(', ')}`]
      : []),
    ...(members.length > 0
      ? [
          `TLS for members is disabled: ${idle}; for outgoing connections only: ${members.join(', ')}`,
        ]
      : []),
  ]
}

const CLIENT_TLS = [
  'cert-file',
  'key-file',
  'auto-tls',
  'client-cert-auth',
  'trusted-ca-file',
  'client-crl-file',
  'client-cert-allowed-cn',
  'client-cert-allowed-hostname',
] as const

const PEER_TLS = [
  'peer-cert-file',
  'peer-auto-tls',
  'peer-client-cert-auth',
  'peer-trusted-ca-file',
  'peer-crl-file',
  'peer-cert-allowed-cn',
  'peer-cert-allowed-hostname',
] as const

function isGiven(value: SecuritySettings[keyof SecuritySettings]): boolean {
  return Array.isArray(value) ? value.length > 0 : value !== '' && value !== false
}

type FileFlag = {
  [Name in keyof SecuritySettings]: SecuritySettings[Name] extends string ? Name : never
}[keyof SecuritySettings]

function resolveKeyPair(
  settings: SecuritySettings,
  cert: FileFlag,
  key: FileFlag,
): { readonly certFile: string; readonly keyFile: string } | null {
  const [certFile, keyFile] = [settings[cert], settings[key]]
  if (certFile === '' && keyFile === '') return null
  if (certFile !== '' && keyFile !== '') return { certFile, keyFile }
  throw new UsageError(
    `KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}]: set both --${cert} and --${key}`,
  )
}

function resolveProtocol(
  settings: SecuritySettings,
): Pick<TlsConfig, 'minVersion' | 'maxVersion' | 'ciphers'> {
  const least = settings['tls-min-version'] || 'TLS1.2'
  const most = settings['tls-max-version'] || 'TLS1.3'
  if (least > most)
    throw new UsageError(
      `min version (${least}) is greater than max version (${most}): see --tls-min-version and --tls-max-version`,
    )
  const suites = settings['cipher-suites']
  if (suites.length > 0 && least === 'TLS1.3')
    throw new UsageError(
      'cipher suites cannot be configured when only TLS1.3 is enabled: remove --cipher-suites or --tls-min-version',
    )
  return {
    minVersion: nodeVersion(least),
    maxVersion: nodeVersion(most),
    ciphers: toOpenSslCiphers(suites),
  }
}

function toOpenSslCiphers(suites: readonly string[]): string | null {
  if (suites.length === 0) return null
  const names = suites.flatMap((suite) => {
    const name = openSslName(suite)
    if (name !== null) return [name]
    if (isTooWeak(suite)) return []
    throw new UsageError(`unexpected TLS cipher suite "${suite}" in --cipher-suites`)
  })
  if (names.length > 0) return names.join(':')
  throw new UsageError(`--cipher-suites: all suites are too weak: ${suites.join(', ')}`)
}

function nodeVersion(version: TlsVersion): SecureVersion {
  return version === 'TLS1.2' ? 'TLSv1.2' : 'TLSv1.3'
}

function selfSignedFiles(
  dataDir: string,
  side: 'client' | 'peer',
): { readonly certFile: string; readonly keyFile: string } {
  const directory = join(dataDir, 'fixtures', side)
  return { certFile: join(directory, 'cert.pem'), keyFile: join(directory, 'key.pem') }
}

function resolveSelfSigned(
  settings: SecuritySettings,
  { hosts }: TlsContext,
): NonNullable<TlsConfig['selfSigned']> {
  return { hosts: [...new Set(hosts)], years: settings['self-signed-cert-validity'] }
}
