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
  ['its first dash', SECOND.slice(1)],
  ['its END line', SECOND.replace(/-----END.*/, '')],
])('names the line of a block that lacks %s', (_, damaged) => {
  const line = FIRST.split('\n').length
  expect(() => trustAuthorities(FIRST + damaged + FIRST)).toThrow(`line ${line} of tls.ca`)
})
