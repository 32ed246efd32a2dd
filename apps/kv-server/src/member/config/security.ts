/** Derives the client and peer TLS configuration from flags and URLs. */
import { UsageError } from '../../base/arguments/usage.ts'
import type { Settings } from '../flags/parse.ts'
import { resolveClientTls, tlsWarnings, resolvePeerTls, type TlsConfig } from './tls.ts'
import {
  advertisedClientUrls,
  type Endpoint,
  listenEndpoints,
  type ListenFlag,
  parseHost,
  urls,
} from './urls.ts'

export interface Security {
  /** The TLS configuration for client connections, or null if no client URL uses HTTPS. */
  readonly clientTls: TlsConfig | null
  readonly peerTls: TlsConfig | null
}

export interface Listening {
  /** The gRPC, HTTP and metrics endpoints. */
  readonly clients: readonly Endpoint[]
  readonly peers: readonly Endpoint[]
  readonly dataDir: string
  readonly srvDomain: string | null
}

/**
 * Builds the client and peer TLS configurations. Throws a {@link UsageError} if an HTTPS listen URL
 * has no certificate.
 */
export function resolveSecurity(settings: Settings, listening: Listening): Security {
  const { clients, peers, dataDir, srvDomain } = listening
  const wanted = wantedBy(listening)
  const clientTls = resolveClientTls(settings, {
    dataDir,
    srvDomain,
    isWanted: wanted.clients,
    hosts: listHosts(clients, advertisedClientUrls(settings)),
  })
  const peerTls = resolvePeerTls(settings, {
    dataDir,
    srvDomain,
    isWanted: wanted.members,
    hosts: listHosts(peers, urls(settings, 'initial-advertise-peer-urls')),
  })
  if (clientTls === null && wanted.clients)
    throw new UsageError(
      `TLS key/cert (--cert-file, --key-file) must be provided for ${nameSecureUrls(settings)} with HTTPS scheme: set both, or --auto-tls for a generated certificate`,
    )
  if (peerTls === null && wanted.members)
    throw new UsageError(
      'TLS key/cert (--peer-cert-file, --peer-key-file) must be provided for peer urls with HTTPS scheme: set both, or --peer-auto-tls for a generated certificate',
    )
  return { clientTls, peerTls }
}

/** Returns warnings for ignored TLS flags. */
export function securityWarnings(settings: Settings, listening: Listening): readonly string[] {
  return tlsWarnings(settings, wantedBy(listening))
}

/**
 * Returns the name of the first client-facing flag that has an HTTPS URL, for use in an error
 * message. `--listen-client-urls` is called "client urls" to match etcd's message.
 */
function nameSecureUrls(settings: Settings): string {
  const endpoints = listenEndpoints(settings)
  const isSecure = (flag: ListenFlag): boolean => endpoints[flag].some((each) => each.isSecure)
  if (isSecure('listen-client-urls')) return 'client urls'
  return isSecure('listen-client-http-urls') ? '--listen-client-http-urls' : '--listen-metrics-urls'
}

function wantedBy({ clients, peers }: Listening): Parameters<typeof tlsWarnings>[1] {
  const isOne = ({ isSecure }: Endpoint): boolean => isSecure
  return { clients: clients.some(isOne), members: peers.some(isOne) }
}

function listHosts(
  endpoints: readonly Endpoint[],
  advertised: readonly string[],
): readonly string[] {
  return [
    ...endpoints.map((endpoint) => ('path' in endpoint ? 'localhost' : endpoint.host)),
    ...advertised.map(parseHost),
  ]
}
