/** Builds readable error messages for rejected certificates and failed TLS handshakes. */
import { X509Certificate } from 'node:crypto'
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { type CertificateUsage, findUnusableCertificates } from '@coracle/raft-core/internal/node'
import type { TlsConfig } from '../config/tls.ts'

/** Formats a certificate for messages, such as `CN=etcd-1 (serial number 0A, issued by CN=ca)`. */
export function nameCertificate({ subject, serialNumber, issuer }: X509Certificate): string {
  const oneLine = (name: string): string => name.replaceAll('\n', ', ') || '(no name)'
  return `${oneLine(subject)} (serial number ${serialNumber}, issued by ${oneLine(issuer)})`
}

type Files = Pick<TlsConfig, 'certFile' | 'trustedCaFile'>

/**
 * Explains an OpenSSL verification error. `certificate` is undefined if Node does not provide it.
 */
export function explainVerifyError(
  certificate: X509Certificate | undefined,
  code: string,
  { trustedCaFile }: Pick<Files, 'trustedCaFile'>,
): string {
  const whose = certificate === undefined ? '' : ` of ${nameCertificate(certificate)}`
  const authorities = trustedCaFile ?? "Node's default CAs"
  return `the certificate${whose} ${describeVerifyCode(code, certificate, authorities)}`
}

function describeVerifyCode(
  code: string,
  certificate: X509Certificate | undefined,
  authorities: string,
): string {
  if (code === 'CERT_HAS_EXPIRED') {
    const itself = certificate === undefined ? null : checkValidityPeriod(certificate, new Date())
    return itself ?? `has expired, or a certificate of its issuers has: see ${authorities}`
  }
  if (code === 'CERT_NOT_YET_VALID') return 'is not valid yet, or a clock is wrong'
  if (code === 'INVALID_PURPOSE')
    return 'is not valid for this purpose (extended key usage), or its key usage or an issuer forbids it'
  if (code === 'INVALID_CA') return 'was signed by a certificate that is not a CA'
  if (code === 'PATH_LENGTH_EXCEEDED') return 'has more intermediate CAs than one of them allows'
  if (/ISSUER|LEAF_SIGNATURE/.test(code))
    return `was not signed by a CA in ${authorities}, or came without its intermediate certificates`
  if (/SELF_SIGNED/.test(code)) return `was not signed by a CA in ${authorities}`
  if (/SIGNATURE_FAILURE/.test(code))
    return `was not signed by a CA in ${authorities}, or has no authority key identifier to choose among CAs of one name`
  // Node reports UNSPECIFIED for any OpenSSL verification error that has no Node error code.
  if (code === 'UNSPECIFIED')
    return 'has a weak key or signature, an unknown critical extension or a name that its CA may not sign, or an issuer has'
  return `was rejected: ${code}`
}

/** Returns warnings if clients or peers will reject this member's certificate. */
export function certificateWarnings(
  tls: { readonly cert: string | Buffer; readonly ca?: unknown },
  { file, purposes }: { readonly file: string; readonly purposes: readonly CertificateUsage[] },
): readonly string[] {
  const describe = (certificate: X509Certificate, what: string): string =>
    `connections will fail with ${file}: the certificate of ${nameCertificate(certificate)} ${what}`
  const leaf = new X509Certificate(tls.cert)
  const time = checkValidityPeriod(leaf, new Date())
  const unusable = purposes.flatMap((purpose) =>
    findUnusableCertificates(tls, purpose).map((each) =>
      describe(each, `is not valid for ${purpose}`),
    ),
  )
  // A self-signed certificate is also its own issuer.
  return [...(time === null ? [] : [describe(leaf, time)]), ...new Set(unusable)]
}

function checkValidityPeriod({ validFrom, validTo }: X509Certificate, now: Date): string | null {
  if (new Date(validTo) < now) return `expired at ${formatTime(validTo)}`
  return new Date(validFrom) > now ? `is not valid before ${formatTime(validFrom)}` : null
}

function formatTime(text: string): string {
  return new Date(text).toISOString()
}

/** Explains a failed handshake. `shown` is the remote certificate, if known. */
export function whyFailed(
  error: Error,
  socket: Socket,
  { certFile, trustedCaFile, shown }: Files & { readonly shown: X509Certificate | undefined },
): string {
  const code = 'code' in error ? String(error.code) : ''
  const verifyError = socket instanceof TLSSocket ? String(socket.authorizationError ?? '') : ''
  if (verifyError !== '') return explainVerifyError(shown, verifyError, { trustedCaFile })
  if (code === 'ERR_SSL_PEER_DID_NOT_RETURN_A_CERTIFICATE') return NO_CERTIFICATE
  if (code === 'ERR_SSL_HTTP_REQUEST') return 'plain HTTP request on a TLS port'
  if (/ALERT_(?:UNKNOWN_CA|BAD_CERTIFICATE|CERTIFICATE)/.test(code))
    return `the remote side rejected the certificate in ${certFile}: ${describeOpenSslError(error)}`
  if (isProbe(error, socket))
    return 'connection closed before the handshake, as by a TCP health check'
  if (code === 'ECONNRESET')
    return `connection closed during the handshake: the remote side may not trust the certificate in ${certFile}`
  return describeOpenSslError(error)
}

/**
 * Whether the client disconnected before the server sent any handshake data, as a TCP health check
 * does.
 */
export function isProbe(error: Error, socket: Socket): boolean {
  // Use the private `_parent` field to reach the TCP socket. The TLS socket's `bytesWritten` does
  // not include handshake data.
  const below = Reflect.get(socket, '_parent') as Socket | null | undefined
  return 'code' in error && error.code === 'ECONNRESET' && below?.bytesWritten === 0
}

export const NO_CERTIFICATE = "client didn't provide a certificate"

/** Returns OpenSSL's reason string without the source location. */
function describeOpenSslError(error: Error): string {
  return 'reason' in error ? String(error.reason) : error.message
}
