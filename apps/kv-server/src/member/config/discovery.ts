/** DNS discovery and discovery service configuration. */
import { UsageError } from '../../base/arguments/usage.ts'
import type { Settings } from '../flags/parse.ts'

export interface SrvDomain {
  readonly domain: string
  /** An optional SRV name suffix that distinguishes clusters in the same domain. */
  readonly serviceName: string
}

const DOMAIN_FORM = /^[^\s./@:]+(?:\.[^\s./@:]+)*$/

/**
 * Connection settings for the discovery service, an external cluster where the initial members
 * register.
 */
export interface DiscoveryService {
  /** Identifies the new cluster. Replaces `--initial-cluster-token`. */
  readonly token: string
  /** The discovery service endpoints. There is at least one. */
  readonly endpoints: readonly DiscoveryEndpoint[]
  readonly dialTimeoutMs: number
  readonly requestTimeoutMs: number
  readonly keepaliveMs: number
  readonly keepaliveTimeoutMs: number
  readonly certificate: { readonly certFile: string; readonly keyFile: string } | null
  /** The CA file for verifying the discovery service, or null to use Node's default CAs. */
  readonly trustedCaFile: string | null
  readonly verifiesCertificates: boolean
  /** The discovery service credentials, or null to connect without authentication. */
  readonly user: { readonly name: string; readonly password: string } | null
}

export interface DiscoveryEndpoint {
  /** The gRPC target address: `host:port` or `unix:path`. */
  readonly address: string
  readonly isSecure: boolean
}

/**
 * Throws a {@link UsageError} if more than one bootstrap method (static, DNS or discovery service)
 * is configured.
 */
export function checkOneSource(settings: Settings): void {
  const sources = [
    settings['initial-cluster'] !== '',
    settings['discovery-srv'] !== '',
    settings['discovery-endpoints'].length > 0,
  ]
  if (sources.filter(Boolean).length > 1)
    throw new UsageError(
      'multiple discovery or bootstrap flags are set. Choose one of "initial-cluster", "discovery-endpoints" or "discovery-srv"',
    )
}

/**
 * Parses the DNS discovery flags, or returns null if `--discovery-srv` is not set. Throws a
 * {@link UsageError} if the domain is invalid.
 */
export function parseSrvDomain(settings: Settings): SrvDomain | null {
  const { 'discovery-srv': given, 'discovery-srv-name': serviceName } = settings
  if (given === '') return null
  const domain = given.replace(/\.$/, '')
  if (!DOMAIN_FORM.test(domain))
    throw new UsageError(`--discovery-srv must be a domain such as example.com, not '${given}'`)
  if (serviceName !== '' && !DOMAIN_FORM.test(`x${serviceName}`))
    throw new UsageError(
      `--discovery-srv-name must be a suffix of a DNS label, not '${serviceName}'`,
    )
  return { domain, serviceName }
}

/**
 * Parses the discovery service flags, or returns null if they are not set. Throws a
 * {@link UsageError} if they conflict.
 */
export function resolveDiscoveryService(settings: Settings): DiscoveryService | null {
  const { 'discovery-token': token, 'discovery-endpoints': urls } = settings
  if ((token === '') !== (urls.length === 0))
    throw new UsageError('both --discovery-token and --discovery-endpoints must be set')
  if (token === '') return null
  const certificate = resolveCertificate(settings)
  const trustedCaFile = settings['discovery-cacert'] || null
  const isSecure =
    certificate !== null || trustedCaFile !== null || !settings['discovery-insecure-transport']
  const { 'discovery-user': name, 'discovery-password': password } = settings
  return {
    token,
    endpoints: urls.map((url) => parseEndpoint(url, isSecure)),
    dialTimeoutMs: Math.ceil(settings['discovery-dial-timeout']),
    requestTimeoutMs: Math.max(1, Math.ceil(settings['discovery-request-timeout'])),
    keepaliveMs: Math.ceil(settings['discovery-keepalive-time']),
    keepaliveTimeoutMs: Math.max(1, Math.ceil(settings['discovery-keepalive-timeout'])),
    certificate,
    trustedCaFile,
    verifiesCertificates: !settings['discovery-insecure-skip-tls-verify'],
    // As in etcd, authentication requires both a user name and a password.
    user: name === '' || password === '' ? null : { name, password },
  }
}

const ENDPOINT_FORM = /^(?:(https?):\/\/)?((?:\[[^\]\s]+\]|[^\s:/?#[\]@]+):\d{1,5})\/?$/
const SOCKET_FORM = /^(unixs?):(?:\/\/)?(\S+)$/

/**
 * Parses an endpoint URL. The scheme determines whether TLS is used, and `isSecure` is the default
 * for URLs without a scheme.
 */
export function parseEndpoint(
  url: string,
  isSecure: boolean,
  flag = 'discovery-endpoints',
): DiscoveryEndpoint {
  const [, socketScheme, path] = SOCKET_FORM.exec(url) ?? []
  if (path !== undefined) return { address: `unix:${path}`, isSecure: socketScheme === 'unixs' }
  const [, scheme, address] = ENDPOINT_FORM.exec(url) ?? []
  if (address === undefined)
    throw new UsageError(
      `--${flag} needs URLs of the form http://host:port or unix://path, not '${url}'`,
    )
  return { address, isSecure: scheme === undefined ? isSecure : scheme === 'https' }
}

function resolveCertificate(settings: Settings): DiscoveryService['certificate'] {
  const { 'discovery-cert': certFile, 'discovery-key': keyFile } = settings
  if (certFile === '' && keyFile === '') return null
  if (certFile !== '' && keyFile !== '') return { certFile, keyFile }
  throw new UsageError(
    `KeyFile and CertFile must both be present[key: ${keyFile}, cert: ${certFile}]: set both --discovery-cert and --discovery-key`,
  )
}

const OF_SERVICE = [
  'discovery-cert',
  'discovery-key',
  'discovery-cacert',
  'discovery-user',
  'discovery-password',
] as const

/** Returns warnings for ignored discovery flags. */
export function discoveryWarnings(
  settings: Settings,
  { isInitialized }: { readonly isInitialized: boolean },
): readonly string[] {
  const warnings: string[] = []
  if (settings['discovery-srv'] === '' && settings['discovery-srv-name'] !== '')
    warnings.push('--discovery-srv-name has no effect without --discovery-srv')
  const isEnabled = settings['discovery-endpoints'].length > 0
  if (!isEnabled)
    for (const name of OF_SERVICE)
      if (settings[name] !== '')
        warnings.push(`--${name} has no effect without --discovery-endpoints`)
  if (isEnabled && (settings['discovery-user'] === '') !== (settings['discovery-password'] === ''))
    warnings.push('--discovery-user and --discovery-password have no effect without each other')
  if (isEnabled && isInitialized)
    warnings.push(
      'discovery token is ignored since cluster already initialized: --discovery-endpoints have no effect',
    )
  return warnings
}
