/** Generates self-signed certificates, so that tests do not need key files. */
import { generateKeyPairSync, sign } from 'node:crypto'
import { once } from 'node:events'
import { syncBuiltinESMExports } from 'node:module'
import { isIPv6 } from 'node:net'
import tls from 'node:tls'
import { AsnConvert, OctetString } from '@peculiar/asn1-schema'
import {
  AlgorithmIdentifier,
  AttributeTypeAndValue,
  AttributeValue,
  Certificate,
  ExtendedKeyUsage,
  Extension,
  Extensions,
  GeneralName,
  id_ce_extKeyUsage,
  id_ce_subjectAltName,
  id_kp_clientAuth,
  id_kp_serverAuth,
  Name,
  RelativeDistinguishedName,
  SubjectAlternativeName,
  SubjectPublicKeyInfo,
  TBSCertificate,
  Validity,
  Version,
} from '@peculiar/asn1-x509'

export interface Certified {
  readonly key: string
  readonly cert: string
}

const LONG_VALIDITY = { notBefore: new Date('2020-01-01'), notAfter: new Date('2099-12-31') }
const USAGES = { serverAuth: id_kp_serverAuth, clientAuth: id_kp_clientAuth }
const COMMON_NAME = '2.5.4.3'
const ECDSA_WITH_SHA256 = new AlgorithmIdentifier({ algorithm: '1.2.840.10045.4.3.2' })

/**
 * Generates a P-256 private key and a self-signed certificate for the given common names and IP
 * address. With `issuer`, the certificate names that CA instead of itself, so only a partial chain
 * can trust it. `usages` restricts its extended key usage.
 */
export function certify(
  name: string | readonly string[],
  ip: string,
  issuer?: string,
  validity: { notBefore: Date; notAfter: Date } = LONG_VALIDITY,
  usages?: readonly ('serverAuth' | 'clientAuth')[],
): Certified {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' })
  const altName = new SubjectAlternativeName([new GeneralName({ iPAddress: ip })])
  const extensions = [toExtension(id_ce_subjectAltName, altName)]
  if (usages)
    extensions.push(
      toExtension(id_ce_extKeyUsage, new ExtendedKeyUsage(usages.map((each) => USAGES[each]))),
    )
  const tbsCertificate = new TBSCertificate({
    version: Version.v3,
    serialNumber: Uint8Array.of(1).buffer,
    signature: ECDSA_WITH_SHA256,
    issuer: toName(issuer ?? name),
    validity: new Validity(validity),
    subject: toName(name),
    subjectPublicKeyInfo: AsnConvert.parse(
      publicKey.export({ type: 'spki', format: 'der' }),
      SubjectPublicKeyInfo,
    ),
    extensions: new Extensions(extensions),
  })
  const signature = sign('sha256', new Uint8Array(AsnConvert.serialize(tbsCertificate)), privateKey)
  const certificate = new Certificate({
    tbsCertificate,
    signatureAlgorithm: ECDSA_WITH_SHA256,
    signatureValue: Uint8Array.from(signature).buffer,
  })
  const base64 = Buffer.from(AsnConvert.serialize(certificate)).toString('base64')
  const lines = base64.match(/.{1,64}/g) ?? []
  return {
    key: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    cert: ['-----BEGIN CERTIFICATE-----', ...lines, '-----END CERTIFICATE-----', ''].join('\n'),
  }
}

function toExtension(extnID: string, value: object): Extension {
  return new Extension({ extnID, extnValue: new OctetString(AsnConvert.serialize(value)) })
}

function toName(commonNames: string | readonly string[]): Name {
  return new Name(
    [commonNames].flat().map((utf8String) => {
      const value = new AttributeValue({ utf8String })
      return new RelativeDistinguishedName([
        new AttributeTypeAndValue({ type: COMMON_NAME, value }),
      ])
    }),
  )
}

/** Connects twice to a local port, and returns whether the server resumed the first TLS session. */
export async function resumesSession(
  port: number,
  options: tls.ConnectionOptions,
): Promise<boolean> {
  const target = { host: '127.0.0.1', port, ...options }
  const first = tls.connect(target).resume()
  const [session] = (await once(first, 'session')) as [Buffer]
  const second = tls.connect({ ...target, session })
  await once(second, 'secureConnect')
  const isResumed = second.isSessionReused()
  for (const socket of [first, second]) socket.destroy()
  return isResumed
}

/** Makes Node reject every IPv6 address in a certificate, as release 24.18 does, until disposal. */
export function withoutIPv6Matching(): Disposable {
  const { checkServerIdentity } = tls
  const replace = (check: typeof checkServerIdentity): void => {
    tls.checkServerIdentity = check
    syncBuiltinESMExports()
  }
  replace((host, certificate) =>
    isIPv6(host) ? new Error(`${host} does not match`) : checkServerIdentity(host, certificate),
  )
  return { [Symbol.dispose]: () => replace(checkServerIdentity) }
}

/** Certified addresses, hosts, and whether a correct release of Node matches them. */
export const IPV6_MATCHES: readonly (readonly [string, string, boolean])[] = [
  ['::1', '::1', true],
  ['::1', '0:0:0:0:0:0:0:1', true],
  ['2001:db8::a', '2001:DB8::A', true],
  ['fe80::1', 'fe80::1%eth0', true],
  ['::1', '::2', false],
  ['127.0.0.1', '::ffff:127.0.0.1', false],
]
