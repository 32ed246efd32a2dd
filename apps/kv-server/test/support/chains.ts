/**
 * Test certificate chains for servers and clients, grouped by whether Go's TLS library accepts
 * them.
 */
import {
  BasicConstraints,
  ExtendedKeyUsage,
  type Extension,
  GeneralName,
  GeneralSubtree,
  GeneralSubtrees,
  id_ce_basicConstraints,
  id_ce_extKeyUsage,
  id_ce_keyUsage,
  id_ce_nameConstraints,
  id_ce_subjectAltName,
  id_kp_codeSigning,
  KeyUsage,
  KeyUsageFlags,
  NameConstraints,
  SubjectAlternativeName,
} from '@peculiar/asn1-x509'
import { extension, issueCertificate, type Issued } from '../../src/member/tls/x509.ts'

export interface Chain {
  /** The content of the CA file. */
  readonly ca: string
  readonly cert: string
  readonly key: string
}

const DAY_MS = 24 * 3_600_000
const NAME = new GeneralName({ dNSName: 'localhost' })
const HOST = extension(
  id_ce_subjectAltName,
  new SubjectAlternativeName([NAME, new GeneralName({ iPAddress: '127.0.0.1' })]),
)
const CA = extension(id_ce_basicConstraints, new BasicConstraints({ cA: true }), true)
const LAST_CA = extension(
  id_ce_basicConstraints,
  new BasicConstraints({ cA: true, pathLenConstraint: 0 }),
)
const MAY_SIGN = extension(
  id_ce_keyUsage,
  new KeyUsage(KeyUsageFlags.keyCertSign | KeyUsageFlags.digitalSignature),
)
const NO_CA = extension(id_ce_basicConstraints, new BasicConstraints({ cA: false }))
/**
 * Reuses KeyUsage to encode the Netscape certificate type, because `sslCA` has the same bit
 * position as `keyCertSign`.
 */
const NETSCAPE_CA = extension('2.16.840.1.113730.1.1', new KeyUsage(KeyUsageFlags.keyCertSign))
/** An unknown extension whose value contains the encoded ID of Basic Constraints. */
const LOOKALIKE = extension('1.2.3.4', new ExtendedKeyUsage([id_ce_basicConstraints]))
const FOR_CODE = extension(id_ce_extKeyUsage, new ExtendedKeyUsage([id_kp_codeSigning]))
const FOR_OTHER_NAMES = extension(
  id_ce_nameConstraints,
  new NameConstraints({
    excludedSubtrees: new GeneralSubtrees([new GeneralSubtree({ base: NAME })]),
  }),
)

let issued = 0

function issue(issuer: Issued | null, extensions: readonly Extension[], days = 1): Issued {
  return issueCertificate({
    commonName: `certificate ${++issued}`,
    notBefore: new Date(Date.now() - 2 * DAY_MS),
    notAfter: new Date(Date.now() + days * DAY_MS),
    extensions,
    ...(issuer && { issuer }),
  })
}

function chain(trusted: Issued, own: Issued, ...intermediates: Issued[]): Chain {
  const cert = [own, ...intermediates].map(({ certificatePem }) => certificatePem).join('')
  return { ca: trusted.certificatePem, cert, key: own.keyPem }
}

const below = (trusted: Issued): Chain => chain(trusted, issue(trusted, [HOST]))
const itself = (own: Issued): Chain => chain(own, own)

function through(trusted: Issued, intermediate: Issued): Chain {
  return chain(trusted, issue(intermediate, [HOST]), intermediate)
}

const root = issue(null, [CA])
const middle = issue(root, [CA])
const last = issue(root, [LAST_CA])

export const ACCEPTED: Readonly<Record<string, Chain>> = {
  'a root, through an intermediate CA': through(root, middle),
  'an intermediate CA': below(middle),
  'an intermediate CA that is also sent': through(middle, middle),
  'an intermediate CA, through another': through(middle, issue(middle, [CA])),
  'an intermediate CA whose root has expired': below(issue(issue(null, [CA], -1), [CA])),
  'the certificate itself, which a CA has signed': itself(issue(middle, [HOST])),
  'the certificate itself, self-signed': itself(issue(null, [HOST])),
  'the certificate itself, self-signed with keyCertSign': itself(issue(null, [HOST, MAY_SIGN])),
  'the certificate itself, with keyCertSign and CA:FALSE': itself(
    issue(middle, [HOST, NO_CA, MAY_SIGN]),
  ),
}

export const REJECTED: Readonly<Record<string, Chain>> = {
  'a root, without the intermediate CA': chain(root, issue(middle, [HOST])),
  'an intermediate CA, for its sibling': chain(middle, issue(last, [HOST]), last, root),
  'an intermediate CA, for a certificate of its root': chain(middle, issue(root, [HOST]), root),
  'an intermediate CA that has expired': below(issue(root, [CA], -1)),
  'an intermediate CA for signing code': below(issue(root, [CA, FOR_CODE])),
  'an intermediate CA for other names': below(issue(root, [CA, FOR_OTHER_NAMES])),
  'an intermediate CA with a path length of 0': through(last, issue(last, [CA])),
  'another certificate of the same CA': chain(issue(root, [HOST]), issue(root, [HOST]), root),
  'the certificate itself, expired': itself(issue(middle, [HOST], -1)),
  'the certificate itself, for signing code': itself(issue(middle, [HOST, FOR_CODE])),
  'a signer that is not a CA': below(issue(root, [HOST])),
  'a signer with keyCertSign but no basic constraints': below(issue(root, [MAY_SIGN])),
  'a signer whose other extension mentions basic constraints': below(
    issue(root, [MAY_SIGN, LOOKALIKE]),
  ),
  'a signer with keyCertSign and CA:FALSE': below(issue(null, [NO_CA, MAY_SIGN])),
  'a signer marked as a CA only by the Netscape extension': below(issue(root, [NETSCAPE_CA])),
}

/** Certificate chains that Go rejects but Coracle 0.2.0 accepted. */
export const TOLERATED: Readonly<Record<string, Chain>> = {
  'a root without basic constraints': below(issue(null, [MAY_SIGN])),
  'a root, for a host in the common name': chainForNames([]),
}

/** Uses a trusted CA to issue a certificate with the common name `localhost` and the given SANs. */
export function chainForNames(hosts: readonly string[], by: 'root' | 'middle' = 'root'): Chain {
  const issuer = { root, middle }[by]
  const [notBefore, notAfter] = [new Date(Date.now() - DAY_MS), new Date(Date.now() + DAY_MS)]
  const request = { commonName: 'localhost', hosts, issuer, notBefore, notAfter }
  return chain(issuer, issueCertificate(request))
}
