import { X509Certificate } from 'node:crypto'
import { certify } from '@coracle/tooling-test-support/certificates'
import { expect, test } from 'vitest'
import { isCertificateLabel, readPem } from '../src/network/pem.ts'

const [FIRST, SECOND] = ['first', 'second'].map((name) => certify(name, '127.0.0.1').cert) as [
  string,
  string,
]
/** The line on which text starts that is appended to `FIRST`. */
const LINE = FIRST.split('\n').length

const read = (text: string): string[] => readPem(Buffer.from(text)).map((block) => block.text)
const prefixLines = (prefix: string): string => SECOND.replaceAll(/^(?=.)/gm, prefix)

/** Appends trust settings in DER, as `openssl x509 -trustout` does. */
function withSettings(hex: string): string {
  const der = Buffer.concat([new X509Certificate(SECOND).raw, Buffer.from(hex, 'hex')])
  const lines = der.toString('base64').replaceAll(/.{1,64}/g, '$&\n')
  return `-----BEGIN TRUSTED CERTIFICATE-----\n${lines}-----END TRUSTED CERTIFICATE-----\n`
}

test.each([
  ['with # on each line', prefixLines('# ')],
  ['with ; on each line', prefixLines('; ')],
  ['with # on its first line', `#${SECOND}`],
  ['by a word before BEGIN', `RETIRED ${SECOND}`],
  ['by a Chinese word before BEGIN', `停用 ${SECOND}`],
  ['by rejecting serverAuth', withSettings('300ca00a06082b06010505070301')],
  ['by rejecting clientAuth', withSettings('300ca00a06082b06010505070302')],
  ['by rejecting every purpose', withSettings('3008a0060604551d2500')],
  ['by trusting only emailProtection', withSettings('300c300a06082b06010505070304')],
])('skips a block that is disabled %s', (_, disabled) => {
  expect(read(FIRST + disabled + FIRST)).toEqual([FIRST, FIRST])
  expect(() => read(disabled)).toThrow('the PEM block at line 1 is disabled')
})

test.each([
  ['trust serverAuth', '300c300a06082b06010505070301'],
  ['reject only emailProtection', '300ca00a06082b06010505070304'],
  ['are absent', ''],
])('returns a TRUSTED CERTIFICATE whose settings %s', (_, hex) => {
  expect(read(withSettings(hex))).toEqual([withSettings(hex)])
})

test.each([
  ['lacks its first dash', SECOND.slice(1)],
  ['has a sixth dash', `-${SECOND}`],
  ['has typographic dashes', SECOND.replaceAll('-----', '—–')],
  ['lacks its END line', SECOND.replace(/-----END.*/, '')],
  ['ends with another label', SECOND.replace('END CERTIFICATE', 'END X509 CRL')],
  ['has a commented END line', SECOND.replace('-----END', '# -----END')],
  ['has a foreign character', SECOND.replace('\nM', '\n;M')],
])('names the line of a block that %s', (_, damaged) => {
  expect(() => read(FIRST + damaged + FIRST)).toThrow(`the PEM block at line ${LINE} has`)
})

test.each([
  ['a heading', '===== BEGIN ROOT CERTIFICATE =====\n'],
  ['a sentence with a BEGIN marker', 'Paste from -----BEGIN CERTIFICATE----- onwards.\n'],
  ['a fingerprint', `${'AB'.repeat(32)}\n`],
  ['a byte order mark', '\uFEFF'],
  ['no-break spaces', '\u00A0\u00A0'],
])('ignores %s between blocks', (_, text) => {
  expect(read(FIRST + text + SECOND)).toEqual([FIRST, SECOND])
})

test('reads files that were joined without a line break', () => {
  expect(read(FIRST.trim() + SECOND)).toEqual([FIRST, SECOND])
})

test('a disabled block without an END line does not enable the next one', () => {
  expect(read(`${FIRST}; -----BEGIN CERTIFICATE-----\nRETIRED ${SECOND}`)).toEqual([FIRST])
  expect(read(`${FIRST}see -----BEGIN X509 CRL----- or ${SECOND}`)).toEqual([FIRST])
})

test('only the labels that OpenSSL reads denote a certificate', () => {
  const known = ['CERTIFICATE', 'X509 CERTIFICATE', 'TRUSTED CERTIFICATE']
  const others = ['DISABLED CERTIFICATE', 'OLD TRUSTED CERTIFICATE', 'CERTIFICATE REQUEST']
  expect([...known, ...others].filter(isCertificateLabel)).toEqual(known)
})
