/** Sets up TLS for clients and for peers, and applies reloaded certificates to both. */
import type { ConnectionOptions } from 'node:tls'
import type { EtcdServer, EtcdServerOptions } from '@coracle/etcd-api'
import { formatAddress } from '@coracle/raft-core/transport'
import type { TcpTransport, TcpTransportOptions } from '@coracle/transport-tcp'
import type { Log } from '../../base/log/log.ts'
import type { ServerConfig } from '../config/config.ts'
import type { TlsConfig } from '../config/tls.ts'
import { type Certificates, openCertificates } from './certificates.ts'
import { clientSecurity, CertificateRejectedError, peerSecurity } from './connections.ts'
import { isProbe, whyFailed } from './diagnostics.ts'

export interface Security extends Disposable {
  /** TLS options for the client API. */
  readonly forClients: Pick<EtcdServerOptions, 'tls' | 'checkClient' | 'onRefused'>
  /** TLS options for the peer transport. */
  readonly forPeers: Pick<TcpTransportOptions, 'tls' | 'mixed'>
  /**
   * Returns TLS options for peer requests using the current certificates, or null if peer TLS is
   * disabled.
   */
  peerRequestTls(): ConnectionOptions | null
  /** Returns the time until the first expiry, for each side that has a certificate. */
  expiries(): readonly { readonly side: string; readonly seconds: number }[]
  /** Applies reloaded certificates to the client API. */
  renewClients(server: Pick<EtcdServer, 'setSecureContext'>): void
  /** Applies reloaded certificates to the transport. */
  renewPeers(transport: Pick<TcpTransport, 'renewTls'>): void
}

/**
 * Loads the client and peer certificates. Rejects with a CertificateError if a file is missing or
 * invalid.
 */
export async function openSecurity(
  { clientTls, peerTls }: Pick<ServerConfig, 'clientTls' | 'peerTls'>,
  log: Log,
): Promise<Security> {
  const clients = clientTls === null ? null : await openCertificates(clientTls, { log })
  try {
    const peers = peerTls === null ? null : await openCertificates(peerTls, { log })
    return new MemberSecurity({ clients, peers }, log)
  } catch (error) {
    clients?.[Symbol.dispose]()
    throw error
  }
}

interface Parts {
  readonly clients: Certificates | null
  readonly peers: Certificates | null
}

class MemberSecurity implements Security {
  readonly forClients: Security['forClients']
  readonly forPeers: Security['forPeers']
  readonly #clients: Certificates | null
  readonly #peers: Certificates | null

  constructor({ clients, peers }: Parts, log: Log) {
    this.#clients = clients
    this.#peers = peers
    this.forClients =
      clients === null
        ? {}
        : { ...clientSecurity(clients), onRefused: reportTo(log, clients.config) }
    this.forPeers =
      peers === null
        ? {}
        : // Default to plaintext. Each HTTPS listen address enables TLS individually.
          { tls: peerSecurity(peers), mixed: { listen: 'plain' } }
  }

  peerRequestTls(): ConnectionOptions | null {
    if (this.#peers === null) return null
    const { whenCalling, checkServerIdentity, servername } = peerSecurity(this.#peers)
    const named = servername === undefined ? {} : { servername }
    return { ...whenCalling, ...named, checkServerIdentity }
  }

  expiries(): ReturnType<Security['expiries']> {
    return [this.#clients, this.#peers].flatMap((each) => {
      const seconds = each?.expirySeconds() ?? null
      return each === null || seconds === null ? [] : [{ side: each.config.side, seconds }]
    })
  }

  renewClients(server: Pick<EtcdServer, 'setSecureContext'>): void {
    this.#clients?.onRenewed(({ listening }) => server.setSecureContext(listening))
  }

  renewPeers(transport: Pick<TcpTransport, 'renewTls'>): void {
    const peers = this.#peers
    peers?.onRenewed(() => transport.renewTls(peerSecurity(peers)))
  }

  [Symbol.dispose](): void {
    this.#clients?.[Symbol.dispose]()
    this.#peers?.[Symbol.dispose]()
  }
}

function reportTo(log: Log, config: TlsConfig): NonNullable<EtcdServerOptions['onRefused']> {
  return (error, socket, shown) => {
    const { remoteAddress, remotePort = 0 } = socket
    // The address is undefined if the client has already disconnected, or for a Unix socket.
    const from =
      remoteAddress === undefined ? {} : { 'remote-addr': formatAddress(remoteAddress, remotePort) }
    const why =
      error instanceof CertificateRejectedError
        ? error.message
        : whyFailed(error, socket, { ...config, shown })
    log[isProbe(error, socket) ? 'debug' : 'warn']({ ...from, error: why }, 'rejected connection')
  }
}
