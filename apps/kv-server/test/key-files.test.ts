/**
 * Tests loading certificates, keys and CRLs in various formats, and the errors for invalid files.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readAuthorities, readPair, readRevoked } from '../src/base/certificates/files.ts'
import { isRevoked } from '../src/base/certificates/revoked.ts'
import { Authority, type Files } from './authority.ts'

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

/** Encodings in which editors and other programs save PEM files. */
const SAVED: readonly (readonly [string, (pem: string) => string | Uint8Array])[] = [
  ['as it was', (pem) => pem],
  ['in DER', derOf],
  ['with the line ends of Windows', (pem) => pem.replaceAll('\n', '\r\n')],
  ['with those of an old Mac', (pem) => pem.replaceAll('\n', '\r')],
  ['with a mark at its beginning', (pem) => `\uFEFF${pem}`],
  ['in UTF-16', (pem) => Buffer.from(`\uFEFF${pem}`, 'utf16le')],
  ['with words around it', (pem) => `subject=CN - server\n\n${pem}\n# the end`],
  ['indented, as it stood in YAML', (pem) => pem.replaceAll(/^/gm, '    ')],
]

test.each(SAVED)(
  '%s, a certificate is one, and so are its key and its authority',
  async (_, save) => {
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
  },
)

test.each(SAVED)('%s: a revocation list is read', async (_, save) => {
  const lost = new X509Certificate(files.cert)
  const kept = new X509Certificate(authority.issue({ as: 'kept' }).cert)
  const list = readFileSync(authority.revoke('list.pem', [files]), 'utf8')
  const { revoked, nextUpdate } = await readRevoked(authority.write('saved.crl', save(list)))
  expect([isRevoked(lost, revoked), isRevoked(kept, revoked)]).toEqual([true, false])
  expect(nextUpdate?.getTime()).toBeGreaterThan(Date.now())
})

test('a TRUSTED CERTIFICATE of OpenSSL is accepted as a CA', async () => {
  const trust = Buffer.from('300c300a06082b06010505070301', 'hex')
  const bytes = Buffer.concat([derOf(authority.ca), trust]).toString('base64')
  const text = `-----BEGIN TRUSTED CERTIFICATE-----\n${bytes}\n-----END TRUSTED CERTIFICATE-----\n`
  const read = await readAuthorities(authority.write('trusted.pem', text))
  expect(read).toBe(String(new X509Certificate(authority.ca)))
})

test('private keys of all formats are read', async () => {
  const key = createPrivateKey(files.key)
  const sec1 = key.export({ type: 'sec1', format: 'pem' }).toString()
  const keyFile = authority.write('sec1.pem', sec1)
  expect(createPrivateKey((await readPair({ ...files, keyFile })).key).equals(key)).toBe(true)
})

describe('invalid files are rejected with an error', () => {
  test('that names the actual content', async () => {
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

  test('that is about an encrypted key', async () => {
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

  test('that names the invalid certificate', async () => {
    const damaged = authority.ca.replace(/\n.{20}/, '\nAAAAAAAAAAAAAAAAAAAA')
    const file = authority.write('damaged.pem', authority.ca + damaged)
    await expect(readAuthorities(file)).rejects.toThrow(`certificate 2 in ${file} is invalid`)
  })
})
