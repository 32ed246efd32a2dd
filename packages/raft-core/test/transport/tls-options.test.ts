import { expect, onTestFinished, test, vi } from 'vitest'
import {
  checkCallerIdentity,
  checkRenewal,
  checkTlsTypes,
  findTlsMistake,
  mergeTls,
  outboundTls,
  type PeerTls,
} from '../../src/transport/tls-options.ts'

test.each<[string, PeerTls, PeerTls, PeerTls]>([
  ['keeps an undefined option', { checkCaller: 1 }, { checkCaller: undefined }, { checkCaller: 1 }],
  ['replaces pfx with key and cert', { pfx: 1 }, { key: 2, cert: 2 }, { key: 2, cert: 2 }],
  ['replaces key and cert with pfx', { key: 1, cert: 1 }, { pfx: 2 }, { pfx: 2 }],
  [
    'keeps the omitted options of whenCalling',
    { whenCalling: { cert: 1, rejectUnauthorized: true } },
    { whenCalling: { cert: 2 } },
    { whenCalling: { cert: 2, rejectUnauthorized: true } },
  ],
])('a renewal %s', (_name, current, renewal, expected) => {
  expect(mergeTls(current, renewal)).toEqual(expected)
})

test.each<[object, string, string]>([
  [{ CA: '' }, 'did you mean ca?', 'UNKNOWN_OPTION'],
  [{ certificate: '' }, 'did you mean cert?', 'UNKNOWN_OPTION'],
  [{ ca: ['pki/ca.crt'] }, 'tls.ca is not in PEM format', 'TLS_OPTION'],
])('%j causes a warning', (tls, warning, code) => {
  const { process } = globalThis as unknown as { process: { emitWarning(): void } }
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const valid = { ciphers: 'any', key: '-----BEGIN PRIVATE KEY-----' }
  checkTlsTypes({ ...tls, ...valid })
  expect(warn.mock.calls).toEqual([[expect.stringContaining(warning), 'CoracleWarning', code]])
})

test('verifyCallerHost is rejected if no certificate is requested', () => {
  expect(() => checkTlsTypes({ verifyCallerHost: true, requestCert: false })).toThrow(RangeError)
})

test('options that cannot secure a connection are reported', () => {
  expect(findTlsMistake({ tls: null, mixed: { listen: 'tls' } })).toContain('plaintext')
  expect(findTlsMistake({ tls: { cert: 1 }, mixed: null })).toContain('needs key and cert')
  expect(findTlsMistake({ tls: { key: 1, cert: 1 }, mixed: null })).toContain('public CAs')
  expect(findTlsMistake({ tls: { pfx: 1 }, mixed: null })).toBeNull()
})

test.each(['key', 'cert', 'ca'])('a renewal with an empty %s is rejected', (name) => {
  expect(() => checkRenewal({ [name]: '' })).toThrow('were not changed')
})

test.each<[PeerTls, object]>([
  [
    { pfx: 1, whenCalling: { key: 2, cert: 2 } },
    { key: 2, cert: 2 },
  ],
  [{ key: 1, cert: 1, whenCalling: { pfx: 2 } }, { pfx: 2 }],
  [
    { key: 1, cert: 1, whenCalling: { cert: 2 } },
    { key: 1, cert: 2 },
  ],
  [{ pfx: 1, whenCalling: { servername: 'b' } }, { pfx: 1 }],
])('an outbound connection with %j presents only %j', (tls, expected) => {
  const { key, cert, pfx } = outboundTls(tls)
  expect({ key, cert, pfx }).toEqual(expected)
})

test.each<[PeerTls, boolean]>([
  [{ whenCalling: { key: 2, cert: 2 } }, true],
  [{ ca: 1, whenCalling: { cert: 2 } }, true],
  [{ ca: 1, whenCalling: { key: 2, cert: 2 } }, false],
  [{ whenCalling: { key: 2, cert: 2, rejectUnauthorized: false } }, false],
  [{ whenCalling: { pfx: 2 } }, false],
])('pfx with %j lacks a key or CA for outbound connections: %s', (tls, isMistake) => {
  const mistake = findTlsMistake({ tls: { pfx: 1, ...tls }, mixed: null })
  expect(mistake).toEqual(isMistake ? expect.stringContaining('replaces pfx') : null)
})

test("a caller's certificate may match an inherited option of whenCalling", () => {
  const whenCalling = Object.create({ checkServerIdentity: () => undefined })
  const certificate = { subject: { CN: 'other' } } as never
  expect(checkCallerIdentity({}, 'b', certificate)).toBeInstanceOf(Error)
  expect(checkCallerIdentity({ whenCalling }, 'b', certificate)).toBeUndefined()
})
