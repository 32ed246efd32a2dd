/**
 * Tests loading certificates, keys and CRLs in various formats, and the errors for invalid files.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { readAuthorities, readPair, readRevoked } from '../../src/base/certificates/files.ts'
import { isRevoked } from '../../src/base/certificates/revoked.ts'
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
  const { revoked, nextUpdate } = await readRevoked(authority.write('saved.crl', save(list)))
  expect([isRevoked(lost, revoked), isRevoked(kept, revoked)]).toEqual([true, false])
  expect(nextUpdate?.getTime()).toBeGreaterThan(Date.now())
})

test('accepts an OpenSSL TRUSTED CERTIFICATE as a CA', async () => {
  const trust = Buffer.from('300c300a06082b06010505070301', 'hex')
  const bytes = Buffer.concat([derOf(authority.ca), trust]).toString('base64')
  const text = `-----BEGIN TRUSTED CERTIFICATE-----\n${bytes}\n-----END TRUSTED CERTIFICATE-----\n`
  const read = await readAuthorities(authority.write('trusted.pem', text))
  expect(read).toBe(String(new X509Certificate(authority.ca)))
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
    await expect(readAuthorities(file)).rejects.toThrow(`certificate 2 in ${file} is invalid`)
  })
})
