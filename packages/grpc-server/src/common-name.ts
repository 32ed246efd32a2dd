import type { PeerCertificate } from 'node:tls'

/**
 * Who a certificate says that its holder is. Of several common names, the last counts, as in Go's
 * `pkix.Name`: a directory issues `CN=Users, CN=alice`.
 *
 * @internal
 */
export function findCommonName(certificate: PeerCertificate): string | undefined {
  // Against its type, it is empty without a certificate, and a subject has any number of names.
  const { subject } = certificate as { subject?: { CN?: string | string[] } }
  return [subject?.CN].flat().at(-1)
}
