/** Parses and checks listen URLs and advertised URLs. */
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import type { Place } from '@coracle/raft-core/transport'
import { UsageError } from '../../base/arguments/usage.ts'
import type { Settings } from '../flags/parse.ts'

/** A listen address: an IP address with a port, or the path of a Unix socket. */
export type Endpoint = Place & { readonly isSecure: boolean }

/**
 * Returns the advertised client URLs, which default to the listen URLs. Throws a {@link UsageError}
 * if none are set and the member listens on a wildcard address.
 */
export function advertisedClientUrls(settings: Settings): readonly string[] {
  if (settings['advertise-client-urls'] !== '') return urls(settings, 'advertise-client-urls')
  const listening = urls(settings, 'listen-client-urls')
  const wildcard = listening.find((url) => isWildcard(parseHost(url)))
  if (wildcard === undefined) return listening
  const named = wildcard.replace(/(?<=:\/\/).*(?=:)/, hostname())
  throw new UsageError(
    `--advertise-client-urls is required when --listen-client-urls is set to all addresses of the host: set --advertise-client-urls=${named}, if clients can resolve this name`,
  )
}

export type ListenFlag =
  | 'listen-client-urls'
  | 'listen-client-http-urls'
  | 'listen-metrics-urls'
  | 'listen-peer-urls'

export type UrlFlag = ListenFlag | 'advertise-client-urls' | 'initial-advertise-peer-urls'

const OPTIONAL: ReadonlySet<ListenFlag> = new Set([
  'listen-client-http-urls',
  'listen-metrics-urls',
])

/**
 * The listen flags that allow HTTP and HTTPS on the same port. Client listeners auto-detect TLS per
 * connection, but peer listeners do not.
 */
const MIXED_TLS_FLAGS: ReadonlySet<ListenFlag> = new Set([
  'listen-client-urls',
  'listen-client-http-urls',
  'listen-metrics-urls',
])

/** Parses the listen addresses of each flag. Throws a {@link UsageError} on duplicate addresses. */
export function listenEndpoints(
  settings: Settings,
): Readonly<Record<ListenFlag, readonly Endpoint[]>> {
  const users = new Map<string, { flag: ListenFlag; url: string; isSecure: boolean }>()
  const parseEndpoints = (flag: ListenFlag): readonly Endpoint[] => {
    if (settings[flag] === '' && OPTIONAL.has(flag)) return []
    const given = new Set(urls(settings, flag))
    return [...given].map((url) => {
      const endpoint = listenEndpoint(url, flag)
      const address = formatEndpoint(endpoint)
      const other = users.get(address)
      const isOther = other?.flag === flag && other.isSecure !== endpoint.isSecure
      if (other !== undefined && !(isOther && MIXED_TLS_FLAGS.has(flag)))
        throw new UsageError(
          `--${other.flag}=${other.url} and --${flag}=${url} are the same address: change one of them`,
        )
      users.set(address, { flag, url, isSecure: endpoint.isSecure })
      return endpoint
    })
  }
  return {
    'listen-client-urls': parseEndpoints('listen-client-urls'),
    'listen-client-http-urls': parseEndpoints('listen-client-http-urls'),
    'listen-metrics-urls': parseEndpoints('listen-metrics-urls'),
    'listen-peer-urls': parseEndpoints('listen-peer-urls'),
  }
}

export function urls<Flag extends UrlFlag>(
  settings: Readonly<Record<Flag, string>>,
  flag: Flag,
): readonly string[] {
  return settings[flag].split(',').map((url) => checkUrl(url, flag))
}

const URL_FORM = /^(https?):\/\/(\[[^\]]+\]|[^\s:/?#[\]@]+):(\d{1,5})\/?$/
/**
 * Matches Unix socket URLs. As in etcd, `unix://host:1234` refers to a socket file named
 * `host:1234`.
 */
const SOCKET_FORM = /^(unixs?):\/\/(\S+)$/
/** The longest portable socket path (`sun_path`), excluding the NUL terminator. */
const MAX_PATH_BYTES = 103

/** Validates and normalizes a URL as etcd does. Only Unix socket URLs may have a path. */
export function checkUrl(given: string, flag: UrlFlag | 'initial-cluster'): string {
  const url = given.trim()
  const [, , path] = SOCKET_FORM.exec(url) ?? []
  if (path !== undefined) {
    if (new TextEncoder().encode(path).byteLength <= MAX_PATH_BYTES) return url
    throw new UsageError(
      `--${flag}: the path of a socket may have at most ${MAX_PATH_BYTES} bytes: '${url}'`,
    )
  }
  const [, scheme, host, port] = URL_FORM.exec(url) ?? []
  if (host === undefined || !isPort(port))
    throw new UsageError(
      `--${flag} needs URLs of the form http://host:port or unix://path, not '${url}'${suggestUrl(url, flag)}`,
    )
  return `${scheme}://${host}:${port}`
}

const ALMOST_A_URL = /^(?:(https?):\/*)?(\[[^\]]+\]|[^\s:/?#[\]@]*)(?::(\d*))?(?:\/.*)?$/i

/**
 * Suggests a correction for a malformed URL, such as `http://host:2379` for `host`. Returns an
 * empty string if there is no suggestion.
 */
function suggestUrl(text: string, flag: string): string {
  const [, scheme = 'http', host = '', port = ''] = ALMOST_A_URL.exec(text) ?? []
  if (host === '' && port === '') return ''
  const usual = /peer|cluster/.test(flag) ? '2380' : '2379'
  // Treat a bare number as a port.
  const [name, at] = port === '' && isPort(host) ? ['', host] : [host, port || usual]
  const meant = `${scheme.toLowerCase()}://${name || 'localhost'}:${at}`
  return URL_FORM.test(meant) && isPort(at) ? `: did you mean ${meant}?` : ''
}

function isPort(text: string | undefined): boolean {
  return Number(text) >= 1 && Number(text) <= 65_535
}

/**
 * Parses a listen URL. As in etcd, the host must be an IP address or localhost, because other host
 * names may resolve to several addresses.
 */
function listenEndpoint(url: string, flag: ListenFlag): Endpoint {
  const [, socketScheme, path] = SOCKET_FORM.exec(url) ?? []
  if (path !== undefined) return { path, isSecure: socketScheme === 'unixs' }
  const [, scheme, name = '', port] = URL_FORM.exec(url) ?? []
  const host = name === 'localhost' ? '127.0.0.1' : name.replaceAll(/[[\]]/g, '')
  if (isIP(host) === 0) {
    const telling =
      flag === 'listen-peer-urls' ? 'initial-advertise-peer-urls' : 'advertise-client-urls'
    throw new UsageError(
      `expected IP in URL for binding (${url}): give --${flag} an address of this host, or ${scheme}://0.0.0.0:${port} for all, and the name to --${telling}`,
    )
  }
  return { host, port: Number(port), isSecure: scheme === 'https' }
}

/** Returns the host of a validated URL without IPv6 brackets, or `localhost` for a Unix socket. */
export function parseHost(url: string): string {
  const [, , host] = URL_FORM.exec(url) ?? []
  return host?.replaceAll(/[[\]]/g, '') ?? 'localhost'
}

function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::'
}

/** Formats an endpoint as `host:port`, `[ipv6]:port` or `unix://path`. */
export function formatEndpoint(endpoint: Place): string {
  if ('path' in endpoint) return `unix://${endpoint.path}`
  const { host, port } = endpoint
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

export function formatUrl(endpoint: Endpoint): string {
  if ('path' in endpoint) return `${endpoint.isSecure ? 'unixs' : 'unix'}://${endpoint.path}`
  return `${endpoint.isSecure ? 'https' : 'http'}://${formatEndpoint(endpoint)}`
}
