import { X509Certificate } from 'node:crypto'
import { join } from 'node:path'
import { certify } from '@coracle/tooling-test-support/certificates'
import { describe, expect, test } from 'vitest'
import { parseCommandLine, type Settings } from '../../../src/member/flags/parse.ts'
import type { Log } from '../../../src/base/log/log.ts'
import { checkAllowedNames, checkSourceAddress } from '../../../src/member/tls/admission.ts'
import { openCertificates } from '../../../src/member/tls/certificates.ts'
import { openSslName } from '../../../src/member/config/ciphers.ts'
import { resolveClientTls, resolvePeerTls } from '../../../src/member/config/tls.ts'
import { certificateWarnings, explainVerifyError } from '../../../src/member/tls/diagnostics.ts'
import { issueCertificate } from '../../../src/member/tls/x509.ts'
import { Authority } from '../../support/authority.ts'

const DAY_MS = 24 * 3_600_000

function issue(hosts: readonly string[], commonName = 'somebody'): X509Certificate {
  const now = Date.now()
  const { certificatePem } = issueCertificate({
    commonName,
    hosts,
    notBefore: new Date(now - DAY_MS),
    notAfter: new Date(now + DAY_MS),
  })
  return new X509Certificate(certificatePem)
}

function settingsOf(...args: string[]): Settings {
  const line = parseCommandLine(args, {})
  if (line.type !== 'run') throw new Error(line.type)
  return line.settings
}

const around = { dataDir: '/data', isWanted: true, hosts: ['127.0.0.1'], srvDomain: null }

describe('generated certificates', () => {
  test('contain the requested fields and are readable by OpenSSL', () => {
    const { certificatePem, keyPem } = issueCertificate({
      organization: 'org',
      commonName: 'name',
      hosts: ['a.example', '10.0.0.1', '::1', 'fe80::1:2', '::ffff:1.2.3.4'],
      notBefore: new Date('2049-12-31T23:59:59Z'),
      notAfter: new Date('2050-01-01T00:00:01Z'),
    })
    const certificate = new X509Certificate(certificatePem)
    expect(certificate.subject).toBe('O=org\nCN=name')
    expect(certificate.subjectAltName).toBe(
      'DNS:a.example, IP Address:10.0.0.1, IP Address:0:0:0:0:0:0:0:1, IP Address:FE80:0:0:0:0:0:1:2, IP Address:0:0:0:0:0:FFFF:102:304',
    )
    expect(certificate.validFrom).toBe('Dec 31 23:59:59 2049 GMT')
    expect(certificate.validTo).toBe('Jan  1 00:00:01 2050 GMT')
    expect(certificate.ca).toBe(false)
    expect(certificate.verify(certificate.publicKey)).toBe(true)
    expect(keyPem).toContain('BEGIN PRIVATE KEY')
  })

  test('are signed by the given CA', () => {
    using authority = new Authority()
    const ca = new X509Certificate(authority.ca)
    const leaf = new X509Certificate(authority.issue().cert)
    expect(ca.ca).toBe(true)
    expect(leaf.checkIssued(ca)).toBe(true)
    expect(leaf.verify(ca.publicKey)).toBe(true)
  })
})

describe('certificate name checks', () => {
  const any = { allowedCommonNames: [], allowedHostnames: [] }

  test('accepts a certificate whose common name is in the allowlist', () => {
    const certificate = issue([], 'a')
    expect(checkAllowedNames(certificate, any)).toBeNull()
    expect(checkAllowedNames(certificate, { ...any, allowedCommonNames: ['b', 'a'] })).toBeNull()
    expect(checkAllowedNames(certificate, { ...any, allowedCommonNames: ['b'] })).toContain('"a"')
  })

  test('uses the last common name if a certificate has several', () => {
    const certificate = new X509Certificate(certify(['a', 'b, c'], '127.0.0.1').cert)
    expect(checkAllowedNames(certificate, { ...any, allowedCommonNames: ['b, c'] })).toBeNull()
    expect(checkAllowedNames(certificate, { ...any, allowedCommonNames: ['a'] })).not.toBeNull()
  })

  test('checks allowed host names against the SANs, not the common name', () => {
    const certificate = issue(['a.example', '10.0.0.1'], 'b.example')
    for (const host of ['a.example', '10.0.0.1'])
      expect(checkAllowedNames(certificate, { ...any, allowedHostnames: ['x', host] })).toBeNull()
    expect(
      checkAllowedNames(certificate, { ...any, allowedHostnames: ['b.example'] }),
    ).not.toBeNull()
  })

  test("requires the remote address to match one of the certificate's SANs", async () => {
    const resolver = {
      lookUpAddresses: async (name: string) => (name === 'a.example' ? ['10.0.0.9'] : []),
      lookUpNames: async (address: string) => (address === '10.0.0.8' ? ['x.b.example'] : []),
    }
    const rejection = (hosts: readonly string[], from: string): Promise<string | null> =>
      checkSourceAddress(issue(hosts), from, resolver)
    expect(await rejection([], '10.0.0.1')).toBeNull()
    expect(await rejection(['10.0.0.1'], '10.0.0.1')).toBeNull()
    expect(await rejection(['10.0.0.1'], '::ffff:10.0.0.1')).toBeNull()
    expect(await rejection(['10.0.0.1'], '10.0.0.2')).toContain('not valid for 10.0.0.2')
    expect(await rejection(['10.0.0.1', 'a.example'], '10.0.0.9')).toBeNull()
    expect(await rejection(['a.example'], '10.0.0.1')).toContain('not valid for 10.0.0.1')
    expect(await rejection(['*.b.example'], '10.0.0.8')).toBeNull()
    expect(await rejection(['*.example'], '10.0.0.8')).not.toBeNull()
  })

  test("accepts a match while the lookup of another member's name hangs", async () => {
    const lookUp = async (name: string): Promise<string[]> =>
      name === 'a.example' ? ['10.0.0.9'] : await new Promise(() => {})
    const resolver = { lookUpAddresses: lookUp, lookUpNames: lookUp }
    const certificate = issue(['dead.example', 'a.example'])
    expect(await checkSourceAddress(certificate, '10.0.0.9', resolver)).toBeNull()
  })
})

describe('certificate validation errors', () => {
  const whose =
    /^the certificate of CN=somebody \(serial number [0-9A-F]+, issued by CN=somebody\) /
  test.each([
    ['CERT_HAS_EXPIRED', /has expired, or a certificate of its issuers has: see \/ca\.pem$/],
    ['CERT_NOT_YET_VALID', /is not valid yet, or a clock is wrong$/],
    ['INVALID_PURPOSE', /is not valid for this purpose \(extended key usage\), or its key usage/],
    ['SELF_SIGNED_CERT_IN_CHAIN', /was not signed by a CA in \/ca\.pem$/],
    ['UNABLE_TO_VERIFY_LEAF_SIGNATURE', /by a CA in \/ca\.pem, or came without its intermediate/],
    ['CERT_CHAIN_TOO_LONG', /was rejected: CERT_CHAIN_TOO_LONG$/],
  ])('include the reason and the certificate subject: %s', (code, words) => {
    const files = { trustedCaFile: '/ca.pem' }
    expect(explainVerifyError(issue([]), code, files)).toMatch(whose)
    expect(explainVerifyError(issue([]), code, files)).toMatch(words)
    expect(explainVerifyError(undefined, code, files)).toMatch(words)
  })

  test("are logged as startup warnings if the member's own certificate is invalid", async () => {
    using authority = new Authority()
    const notAfter = new Date('2026-02-03T04:05:06Z')
    const expired = authority.issue({ notAfter })
    const lines: string[] = []
    const log = { warn: (line: string) => lines.push(line) } as unknown as Log
    const good = authority.issue({ as: 'good' })
    const settings = settingsOf(
      `--cert-file=${expired.certFile}`,
      `--key-file=${expired.keyFile}`,
      `--peer-cert-file=${good.certFile}`,
      `--peer-key-file=${good.keyFile}`,
      `--peer-client-cert-file=${expired.certFile}`,
      `--peer-client-key-file=${expired.keyFile}`,
    )
    for (const config of [resolveClientTls(settings, around), resolvePeerTls(settings, around)]) {
      if (config === null) throw new Error('no TLS')
      using _ = await openCertificates(config, { log })
      expect(lines.splice(0)).toEqual([
        expect.stringMatching(
          /^connections will fail with .*server\.pem: .* expired at 2026-02-03T04:05:06/,
        ),
        expect.objectContaining({ code: 'CERTIFICATE_EXPIRING' }),
      ])
    }
    const purposes = ['serverAuth', 'clientAuth'] as const
    expect(certificateWarnings(good, { file: 'x', purposes })).toEqual([])
  })

  test('an issuer whose extended key usage lacks clientAuth causes a warning', () => {
    const issuer = certify('limited', '127.0.0.1', 'root', undefined, ['serverAuth']).cert
    const { cert } = certify('leaf', '127.0.0.1', 'limited')
    for (const tls of [{ cert: `${cert}\n${issuer}` }, { cert, ca: issuer }])
      expect(
        certificateWarnings(tls, { file: 'x', purposes: ['serverAuth', 'clientAuth'] }),
      ).toEqual([expect.stringMatching(/certificate of CN=limited .* not valid for clientAuth$/)])
  })
})

test.each([
  ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256', 'ECDHE-RSA-AES128-GCM-SHA256'],
  ['TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384', 'ECDHE-ECDSA-AES256-GCM-SHA384'],
  ['TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305_SHA256', 'ECDHE-ECDSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305', 'ECDHE-RSA-CHACHA20-POLY1305'],
  ['TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA', 'ECDHE-RSA-AES128-SHA'],
  ['TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256', 'ECDHE-RSA-AES128-SHA256'],
  ['TLS_RSA_WITH_AES_256_GCM_SHA384', 'AES256-GCM-SHA384'],
  ['TLS_RSA_WITH_AES_128_CBC_SHA', 'AES128-SHA'],
  ['TLS_AES_128_GCM_SHA256', 'TLS_AES_128_GCM_SHA256'],
  ['TLS_RSA_WITH_RC4_128_SHA', null],
  ['nonsense', null],
])('maps the cipher suite %s to the OpenSSL name %s', (suite, name) => {
  expect(openSslName(suite)).toBe(name)
})

describe('TLS flags', () => {
  const PAIR = ['--cert-file=/c', '--key-file=/k', '--peer-cert-file=/c', '--peer-key-file=/k']

  test('as in etcd, a CA file implies that client certificates are required', () => {
    const settings = settingsOf(...PAIR, '--trusted-ca-file=/ca')
    expect(resolveClientTls(settings, around)).toMatchObject({ requiresCertificate: true })
    expect(resolvePeerTls(settings, around)).toMatchObject({ requiresCertificate: false })
  })

  test('certificate files take precedence over generated certificates in the data directory', () => {
    const made = resolveClientTls(settingsOf('--auto-tls', '--self-signed-cert-validity=3'), around)
    expect(made).toMatchObject({
      certFile: join('/data/fixtures/client/cert.pem'),
      selfSigned: { hosts: ['127.0.0.1'], years: 3 },
    })
    const given = resolveClientTls(settingsOf(...PAIR, '--auto-tls'), around)
    expect(given).toMatchObject({ certFile: '/c', selfSigned: null })
  })

  test.each([
    [['--cipher-suites=TLS_RSA_WITH_RC4_128_SHA'], 'all suites are too weak'],
    [['--cert-file=/c'], 'KeyFile and CertFile must both be present[key: , cert: /c]'],
    [['--peer-key-file=/k'], 'KeyFile and CertFile must both be present[key: /k, cert: ]'],
    [['--tls-min-version=TLS1.3', '--tls-max-version=TLS1.2'], 'min version (TLS1.3) is greater'],
    [['--tls-min-version=TLS1.3', '--cipher-suites=x'], 'cipher suites cannot be configured'],
    [['--cipher-suites=TLS_NO_SUCH_THING'], 'unexpected TLS cipher suite "TLS_NO_SUCH_THING"'],
    [['--peer-cert-allowed-cn=a', '--peer-cert-allowed-hostname=b'], 'mutually exclusive'],
    [
      ['--peer-auto-tls', '--peer-client-cert-auth'],
      'self-signed certificates, which cannot be verified',
    ],
  ])('rejects the invalid TLS flags %j', (args, message) => {
    expect(() => {
      resolveClientTls(settingsOf(...args), around)
      resolvePeerTls(settingsOf(...args), around)
    }).toThrow(message)
  })
})
