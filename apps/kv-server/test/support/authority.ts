/** A test CA that writes keys and certificates to temporary files. */
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { AsnConvert } from '@peculiar/asn1-schema'
import {
  Certificate,
  CertificateList,
  RevokedCertificate,
  TBSCertList,
  Time,
  Version,
} from '@peculiar/asn1-x509'
import {
  ECDSA_WITH_SHA256,
  issueCertificate,
  type Issued,
  pem,
  signStructure,
} from '../../src/member/tls/x509.ts'

export interface Files {
  readonly certFile: string
  readonly keyFile: string
  readonly cert: string
  readonly key: string
}

export interface Wanted {
  readonly commonName?: string
  /** The subject alternative names. Default: the loopback addresses. */
  readonly hosts?: readonly string[]
  /** Base file name. Default: the common name. */
  readonly as?: string
  /** Expiry date. Default: one year from now. */
  readonly notAfter?: Date
}

const YEAR_MS = 365 * 24 * 3_600_000

export class Authority implements Disposable {
  readonly directory: string = mkdtempSync(join(tmpdir(), 'coracle-tls-'))
  readonly caFile: string
  readonly ca: string
  readonly #issuer: Issued

  constructor(commonName = 'test authority', parent?: Authority) {
    this.#issuer = issueCertificate({
      commonName,
      isAuthority: true,
      ...validity(),
      ...(parent && { issuer: parent.#issuer }),
    })
    this.ca = this.#issuer.certificatePem
    this.caFile = this.write('ca.pem', this.ca)
  }

  issue(wanted: Wanted = {}): Files {
    const { commonName = 'server', hosts = ['127.0.0.1', 'localhost'], as } = wanted
    const name = as ?? commonName
    const issuer = this.#issuer
    const { notBefore, notAfter } = { ...validity(), ...wanted }
    const issued = issueCertificate({ commonName, hosts, issuer, notBefore, notAfter })
    return {
      certFile: this.write(`${name}.pem`, issued.certificatePem),
      keyFile: this.write(`${name}-key.pem`, issued.keyPem),
      cert: issued.certificatePem,
      key: issued.keyPem,
    }
  }

  /** Returns the same certificate with another serial number. */
  reissue(cert: string): string {
    const certificate = AsnConvert.parse(new X509Certificate(cert).raw, Certificate)
    certificate.tbsCertificate.serialNumber = Uint8Array.of(1).buffer
    certificate.signatureValue = signStructure(certificate.tbsCertificate, this.#issuer.key)
    return pem('CERTIFICATE', certificate)
  }

  /** Writes a certificate revocation list, valid for one year by default. */
  revoke(
    name: string,
    files: readonly Pick<Files, 'cert'>[],
    { nextUpdate = validity().notAfter }: { readonly nextUpdate?: Date } = {},
  ): string {
    const { notBefore } = validity()
    const revokedCertificates = files.map(({ cert }) => {
      const { raw, serialNumber } = new X509Certificate(cert)
      // Parsing is too slow for a long list, but Node does not encode the sign as DER does.
      const serial = /^-|^[89A-F].{0,11}$/.test(serialNumber)
        ? Buffer.from(AsnConvert.parse(raw, Certificate).tbsCertificate.serialNumber)
        : Buffer.from(serialNumber, 'hex')
      return new RevokedCertificate({
        userCertificate: Uint8Array.from(serial).buffer,
        revocationDate: new Time(notBefore),
      })
    })
    const tbsCertList = new TBSCertList({
      version: Version.v2,
      signature: ECDSA_WITH_SHA256,
      issuer: this.#issuer.subject,
      thisUpdate: new Time(notBefore),
      nextUpdate: new Time(nextUpdate),
      revokedCertificates,
    })
    const list = new CertificateList({
      tbsCertList,
      signatureAlgorithm: ECDSA_WITH_SHA256,
      signature: signStructure(tbsCertList, this.#issuer.key),
    })
    return this.write(name, pem('X509 CRL', list))
  }

  write(name: string, content: string | Uint8Array): string {
    const path = join(this.directory, name)
    writeFileSync(path, content)
    return path
  }

  [Symbol.dispose](): void {
    rmSync(this.directory, { recursive: true, force: true })
  }
}

function validity(): { readonly notBefore: Date; readonly notAfter: Date } {
  const now = Date.now()
  return { notBefore: new Date(now - YEAR_MS), notAfter: new Date(now + YEAR_MS) }
}
