/** TLS options and certificate verification for client and peer connections. */
import { X509Certificate } from 'node:crypto'
import type { PeerCertificate, TLSSocket } from 'node:tls'
import type { EtcdServerOptions } from '@coracle/etcd-api'
import { checkHostName } from '@coracle/etcd-client/internal'
import type { TlsMaterial } from '@coracle/transport-tcp'
import type { TlsConfig } from '../config/tls.ts'
import {
  checkAllowedNames,
  checkSourceAddress,
  type Resolver,
  systemResolver,
} from './admission.ts'
import type { Certificates } from './certificates.ts'
import { NO_CERTIFICATE, nameCertificate, explainVerifyError, whyFailed } from './diagnostics.ts'

/** Indicates that the remote certificate was rejected after the TLS handshake. */
export class CertificateRejectedError extends Error {
  override readonly name = 'ObjectionError'
}

type ClientSecurity = Required<Pick<EtcdServerOptions, 'tls' | 'checkClient'>>

/** Returns the TLS options for client connections. */
export function clientSecurity(certificates: Certificates): ClientSecurity {
  const { requiresCertificate } = certificates.config
  return {
    tls: {
      ...certificates.material.listening,
      requestCert: requiresCertificate,
      rejectUnauthorized: requiresCertificate,
    },
    checkClient(socket) {
      const rejection = findRejectionReason(socket, certificates)
      if (rejection !== null) throw new CertificateRejectedError(rejection)
    },
  }
}

/** Returns the TLS options for incoming and outgoing peer connections. */
export function peerSecurity(
  certificates: Certificates,
  resolver: Resolver = systemResolver,
): TlsMaterial & Required<Pick<TlsMaterial, 'checkServerIdentity' | 'whenCalling'>> {
  const { config, material } = certificates
  const { listening, calling } = material
  return {
    ...listening,
    requestCert: config.requiresCertificate,
    // Let `checkCaller` reject invalid certificates, because Node's own error omits the certificate
    // subject.
    rejectUnauthorized: false,
    // As in etcd, self-signed certificates are for encryption only, not for authentication.
    whenCalling: { ...calling, rejectUnauthorized: config.selfSigned === null },
    ...(config.serverName === null ? {} : { servername: config.serverName }),
    checkServerIdentity: (host, certificate) => checkPeer(host, certificate, certificates),
    // As in etcd, `checkCaller` compares the certificate with the source address instead.
    verifyCallerHost: false,
    explain: (error, socket) => whyFailed(error, socket, { ...config, shown: undefined }),
    async checkCaller(socket) {
      const rejection =
        findRejectionReason(socket, certificates) ??
        (await checkSocketAddress(socket, config, resolver))
      if (rejection !== null) throw new CertificateRejectedError(rejection)
      return true
    },
  }
}

function checkPeer(
  host: string,
  shown: PeerCertificate,
  { config, material }: Certificates,
): Error | undefined {
  const wrong = checkHostName(host, shown, material.calling.ca)
  if (wrong !== undefined || config.selfSigned !== null) return wrong
  const rejection = checkAllowedNames(new X509Certificate(shown.raw), config)
  return rejection === null ? undefined : new Error(rejection)
}

/** Validates the remote certificate. Returns the rejection reason, or null if it is accepted. */
function findRejectionReason(socket: TLSSocket, { config, material }: Certificates): string | null {
  // Before Node 24, only the first call on a socket returns the chain.
  const certificate = socket.getPeerX509Certificate()
  // Check for a missing certificate first, because Node reports a resumed TLS 1.3 session as
  // authorized even without a certificate.
  if (certificate === undefined) return config.requiresCertificate ? NO_CERTIFICATE : null
  if (config.requiresCertificate && !socket.authorized)
    return explainVerifyError(certificate, String(socket.authorizationError), config)
  const revoked = findRevoked(certificate, material)
  if (revoked !== undefined)
    return `the certificate of ${nameCertificate(revoked)} was revoked in ${config.crlFile}`
  const rejection = checkAllowedNames(certificate, config)
  return rejection === null ? null : `${rejection}: ${nameCertificate(certificate)}`
}

/**
 * Checks every certificate that the caller sent, and their issuers in the CA file, which the caller
 * does not need to send.
 */
function findRevoked(
  certificate: X509Certificate,
  { authorities, revocationLists }: Certificates['material'],
): X509Certificate | undefined {
  if (revocationLists.length === 0) return undefined
  const isRevoked = (each: X509Certificate): boolean =>
    revocationLists.some((list) => list.revokes(each))
  const chain = new Set([certificate])
  for (const each of chain) {
    if (isRevoked(each)) return each
    if (each.issuerCertificate) chain.add(each.issuerCertificate)
    const issuers = authorities.filter((ca) => each.checkIssued(ca) && each.verify(ca.publicKey))
    // The file may still have the revoked predecessor of a CA that was reissued with the same key.
    const valid = issuers.filter((ca) => !isRevoked(ca))
    for (const ca of valid.length > 0 ? valid : issuers) chain.add(ca)
  }
  return undefined
}

async function checkSocketAddress(
  socket: TLSSocket,
  { checksCallerAddress }: TlsConfig,
  resolver: Resolver,
): Promise<string | null> {
  const certificate = socket.getPeerX509Certificate()
  if (certificate === undefined || !checksCallerAddress) return null
  // Treat Unix socket connections, which have no remote address, as coming from localhost.
  return checkSourceAddress(certificate, socket.remoteAddress ?? '127.0.0.1', resolver)
}
