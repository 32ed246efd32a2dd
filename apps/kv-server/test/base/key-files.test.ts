/**
 * Tests loading certificates, keys and CRLs in various formats, and the errors for invalid files.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { setImmediate } from 'node:timers/promises'
import { AsnConvert } from '@peculiar/asn1-schema'
import { Certificate, CertificateList } from '@peculiar/asn1-x509'
import { LONG } from '@coracle/tooling-vitest/long'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readAuthorities, readPair, readRevoked } from '../../src/base/certificates/files.ts'
import { extractEntries } from '../../src/base/certificates/revoked-entries.ts'
import { pem as toPem } from '../../src/member/tls/x509.ts'
import { Authority, type Files } from '../support/authority.ts'

let authority: Authority
let files: Files
beforeAll(() => {
  authority = new Authority()
  files = authority.issue()
})
afterAll(() => authority[Symbol.dispose]())

/** Decodes PEM to DER. */
function derOf(pem: string): Buffer {
  return Buffer.from(pem.replaceAll(/-----.*-----/g, ''), 'base64')
}

/** The PEM file encodings that editors and other tools produce. */
const SAVED: readonly (readonly [string, (pem: string) => string | Uint8Array])[] = [
  ['unmodified', (pem) => pem],
  ['in DER', derOf],
  ['with CRLF line endings', (pem) => pem.replaceAll('\n', '\r\n')],
  ['with CR line endings', (pem) => pem.replaceAll('\n', '\r')],
  ['with a byte order mark', (pem) => `\uFEFF${pem}`],
  ['in UTF-16', (pem) => Buffer.from(`\uFEFF${pem}`, 'utf16le')],
  ['with surrounding text', (pem) => `subject=CN - server\n\n${pem}\n# the end`],
  ['after a name in Latin-1', (pem) => Buffer.from(`friendlyName: Büro\n${pem}`, 'latin1')],
  ['with the terminator of a C string', (pem) => `${pem}\0`],
  ['with YAML indentation', (pem) => pem.replaceAll(/^/gm, '    ')],
]

test.each(SAVED)('loads a certificate, key and CA file: %s', async (_, save) => {
  const pair = {
    certFile: authority.write('saved.pem', save(files.cert)),
    keyFile: authority.write('saved-key.pem', save(files.key)),
  }
  const { cert, key } = await readPair(pair)
  expect(new X509Certificate(cert).fingerprint).toBe(new X509Certificate(files.cert).fingerprint)
  expect(createPrivateKey(key).equals(createPrivateKey(files.key))).toBe(true)
  expect(await readAuthorities(authority.write('saved-ca.pem', save(authority.ca)))).toBe(
    String(new X509Certificate(authority.ca)),
  )
})

test.each(SAVED)('loads a revocation list: %s', async (_, save) => {
  const lost = new X509Certificate(files.cert)
  const kept = new X509Certificate(authority.issue({ as: 'kept' }).cert)
  const list = readFileSync(authority.revoke('list.pem', [files]), 'utf8')
  const [read] = await readRevoked(authority.write('saved.crl', save(list)))
  expect([read?.revokes(lost), read?.revokes(kept)]).toEqual([true, false])
  expect(read?.nextUpdate?.getTime()).toBeGreaterThan(Date.now())
})

/** Changes the serial number. This breaks the signature, which a list does not check. */
function renumber({ cert }: Files, serial = Uint8Array.of(1)): string {
  const parsed = AsnConvert.parse(derOf(cert), Certificate)
  parsed.tbsCertificate.serialNumber = serial.buffer
  return toPem('CERTIFICATE', parsed)
}

test("a list revokes another CA's certificate only if the serial number is random", async () => {
  using other = new Authority('other')
  using respelled = new Authority('Test  Authority')
  const [own, random] = [renumber(files), other.issue()]
  const [list] = await readRevoked(respelled.revoke('list.pem', [{ cert: own }, random]))
  const revokes = (cert: string) => list?.revokes(new X509Certificate(cert))
  expect([own, renumber(random), random.cert].map(revokes)).toEqual([true, false, true])
})

test.each(['ff', '8001', 'c0ffee0123456789abcdef'])(
  'a list revokes the negative serial number %s',
  async (hex) => {
    const cert = renumber(files, Uint8Array.from(Buffer.from(hex, 'hex')))
    const other = renumber(files, Uint8Array.of(0xfe))
    const [list] = await readRevoked(authority.revoke('list.pem', [{ cert }]))
    const revokes = (pem: string) => list?.revokes(new X509Certificate(pem))
    expect([cert, other].map(revokes)).toEqual([true, false])
  },
)

test.each([
  ['0080', '80'],
  ['fb', '00fb'],
])('a list with the serial number %s does not revoke %s', async (...serials) => {
  const certs = serials.map((hex) => renumber(files, Uint8Array.from(Buffer.from(hex, 'hex'))))
  const [list] = await readRevoked(authority.revoke('list.pem', [{ cert: certs[0]! }]))
  expect(certs.map((pem) => list?.revokes(new X509Certificate(pem)))).toEqual([true, false])
})

test('reads every revocation list in a file, and rejects a truncated one', async () => {
  const list = readFileSync(authority.revoke('list.pem', [files]), 'utf8')
  const read = (...lists: string[]) => readRevoked(authority.write('lists.pem', lists.join('\n')))
  expect(await read(list, authority.ca, list)).toHaveLength(2)
  await expect(read(list, list.slice(0, 100))).rejects.toThrow(
    `line ${list.split('\n').length + 1} has no valid END`,
  )
  await expect(read(list.slice(0, 100), list)).rejects.toThrow('line 1 has no valid END')
})

test('reads a long revocation list without blocking the event loop', LONG, async () => {
  const others = Array.from({ length: 5_000 }, () => files)
  const [lost, kept] = [authority.issue({ as: 'lost' }), authority.issue({ as: 'kept' })]
  const der = derOf(readFileSync(authority.revoke('long.pem', [...others, lost]), 'utf8'))
  let hasYielded = false
  const turn = setImmediate().then(() => (hasYielded = true))
  await extractEntries(der, () => {})
  expect(hasYielded).toBe(true)
  await turn
  const [list] = await readRevoked(authority.write('long.crl', der))
  const revokes = ({ cert }: Files) => list?.revokes(new X509Certificate(cert))
  expect([lost, kept].map(revokes)).toEqual([true, false])
})

test('a list without a next update revokes its certificates', async () => {
  const der = derOf(readFileSync(authority.revoke('list.pem', [files]), 'utf8'))
  const parsed = AsnConvert.parse(der, CertificateList)
  delete parsed.tbsCertList.nextUpdate
  const [list] = await readRevoked(authority.write('open.pem', toPem('X509 CRL', parsed)))
  expect([list?.nextUpdate, list?.revokes(new X509Certificate(files.cert))]).toEqual([null, true])
})

test('rejects two lists in one block, instead of ignoring the second', async () => {
  const der = derOf(readFileSync(authority.revoke('list.pem', [files]), 'utf8'))
  await expect(extractEntries(Buffer.concat([der, der]), () => {})).rejects.toThrow('another list')
})

test('reads an empty revocation list, and rejects a certificate as one', async () => {
  expect(await readRevoked(authority.revoke('empty.pem', []))).toHaveLength(1)
  await expect(readRevoked(authority.write('cert.der', derOf(files.cert)))).rejects.toThrow(
    /list at line 1 of .* is invalid/,
  )
})

test('reads every certificate in a CA file, and rejects an incomplete one', async () => {
  const read = (text: string) => readAuthorities(authority.write('bundle.pem', text))
  const complete = authority.ca + files.cert
  const line = complete.split('\n').length
  expect(await read(complete)).toBe(complete)
  await expect(read(complete + authority.ca.slice(0, 100))).rejects.toThrow(
    `line ${line} has no valid END`,
  )
  const withoutLine = authority.ca.replace(/\n.*/, '')
  await expect(read(complete + withoutLine)).rejects.toThrow(`certificate at line ${line} of`)
  expect(await read(`${complete}RETIRED ${authority.ca}`)).toBe(complete)
  const relabelled = authority.ca.replaceAll(' CERTIFICATE', ' DISABLED CERTIFICATE')
  expect(await read(complete + relabelled)).toBe(complete)
  await expect(read(relabelled)).rejects.toThrow('no certificate but DISABLED CERTIFICATE')
})

test('accepts an OpenSSL TRUSTED CERTIFICATE as a CA, and keeps its settings', async () => {
  const trust = Buffer.from('300c300a06082b06010505070301', 'hex')
  const bytes = Buffer.concat([derOf(authority.ca), trust]).toString('base64')
  const text = `-----BEGIN TRUSTED CERTIFICATE-----\n${bytes}\n-----END TRUSTED CERTIFICATE-----\n`
  const read = await readAuthorities(authority.write('trusted.pem', text))
  expect(read.replaceAll('\n', '')).toBe(text.replaceAll('\n', ''))
})

test('loads a private key in SEC1 format', async () => {
  const key = createPrivateKey(files.key)
  const sec1 = key.export({ type: 'sec1', format: 'pem' }).toString()
  const keyFile = authority.write('sec1.pem', sec1)
  expect(createPrivateKey((await readPair({ ...files, keyFile })).key).equals(key)).toBe(true)
})

describe('the error for an invalid file', () => {
  test('includes the PEM block type that was found', async () => {
    const { certFile, keyFile } = files
    await expect(readPair({ certFile: keyFile, keyFile: certFile })).rejects.toThrow(
      `${keyFile} contains no certificate but PRIVATE KEY`,
    )
    await expect(readPair({ certFile, keyFile: certFile })).rejects.toThrow(
      `${certFile} contains no private key but CERTIFICATE`,
    )
    await expect(readRevoked(certFile)).rejects.toThrow(
      `${certFile} contains no certificate revocation list but CERTIFICATE`,
    )
  })

  test('states that the private key is encrypted', async () => {
    const options = { format: 'pem', cipher: 'aes-256-cbc', passphrase: 'secret' } as const
    const key = createPrivateKey(files.key)
    for (const type of ['pkcs8', 'sec1'] as const) {
      const text = key.export({ ...options, type }).toString()
      const keyFile = authority.write(`${type}.pem`, text)
      await expect(readPair({ ...files, keyFile })).rejects.toThrow(
        `the key in ${keyFile} is encrypted`,
      )
    }
  })

  test('identifies the invalid certificate', async () => {
    const damaged = authority.ca.replace(/\n.{20}/, '\nAAAAAAAAAAAAAAAAAAAA')
    const file = authority.write('damaged.pem', authority.ca + damaged)
    const line = authority.ca.split('\n').length
    await expect(readAuthorities(file)).rejects.toThrow(`line ${line} of ${file} is invalid`)
  })
})
