import { certify } from '@coracle/tooling-test-support/certificates'
import { expect, test } from 'vitest'
import { trustAuthorities } from '../src/network/trust.ts'

const [FIRST, SECOND] = ['first', 'second'].map((name) => certify(name, '127.0.0.1').cert) as [
  string,
  string,
]

test.each([
  ['with # on each line', SECOND.replaceAll(/^(?=.)/gm, '# ')],
  ['with ; on each line', SECOND.replaceAll(/^(?=.)/gm, '; ')],
  ['by a word before BEGIN', `RETIRED ${SECOND}`],
  ['by another label', SECOND.replaceAll(' CERTIFICATE', ' DISABLED CERTIFICATE')],
])('does not trust a CA that is disabled %s', (_, disabled) => {
  expect(trustAuthorities(FIRST + disabled).ca).toEqual([FIRST.trim()])
})

test.each([
  ['after a comment', `${FIRST}# From -----BEGIN CERTIFICATE----- onwards\n${SECOND}`],
  ['after a byte order mark', `${FIRST}\uFEFF${SECOND}`],
  ['without a line break', FIRST.trim() + SECOND],
])('trusts a CA that was appended %s', (_, ca) => {
  expect(trustAuthorities(ca).ca).toEqual([FIRST.trim(), SECOND.trim()])
})

test.each([
  ['lacks its first dash', SECOND.slice(1)],
  ['lacks its END line', SECOND.replace(/-----END.*/, '')],
  ['has a sixth dash', `-${SECOND}`],
  ['lacks a line', SECOND.split('\n').toSpliced(3, 1).join('\n')],
  ['has a foreign character', SECOND.replace('\nM', '\n!')],
])('names the line of a block that %s', (_, damaged) => {
  const line = FIRST.split('\n').length
  expect(() => trustAuthorities(FIRST + damaged + FIRST)).toThrow(`line ${line} of tls.ca `)
  expect(() => trustAuthorities([FIRST, damaged])).toThrow('line 1 of tls.ca[1] ')
})

test.each([
  ['a path', 'ca.pem'],
  ['a quoted value', `"${FIRST}"`],
  ['UTF-16', Buffer.from(FIRST, 'utf16le')],
  ['an empty file', Buffer.alloc(0)],
])('rejects %s, which has no certificate', (_, ca) => {
  expect(() => trustAuthorities(ca)).toThrow('tls.ca contains no certificate')
})
