import { expect, onTestFinished, test, vi } from 'vitest'
import { peerTransport } from '../../src/transport/peer-transport.ts'
import {
  checkCallerIdentity,
  checkRenewal,
  checkTlsTypes,
  findTlsMistake,
  mergeTls,
  outboundTls,
  type PeerTls,
} from '../../src/transport/tls-options.ts'
import { INTERMEDIATE, PFX, ROOT } from './pfx.ts'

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

test.each<[object, string]>([
  [{ CA: '' }, 'tls: unknown option CA: did you mean ca?'],
  [
    { whenCalling: { certificate: '' } },
    'tls.whenCalling: unknown option certificate: did you mean cert?',
  ],
])('%j is rejected', (tls, message) => {
  expect(() => checkTlsTypes(tls)).toThrow(new TypeError(message))
})

test('a path in place of PEM causes a warning', () => {
  const { process } = globalThis as unknown as { process: { emitWarning(): void } }
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const valid = { ciphers: 'any', key: '-----BEGIN PRIVATE KEY-----' }
  checkTlsTypes({ ca: ['pki/ca.crt'], ...valid })
  expect(warn.mock.calls).toEqual([
    [expect.stringContaining('tls.ca is not in PEM format'), 'CoracleWarning', 'TLS_OPTION'],
  ])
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
    { ...PFX, ca: [ROOT, INTERMEDIATE], whenCalling: { key: 2, cert: 2 } },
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

const pair = { key: 2, cert: 2 }

test.each<[string, PeerTls, string | null]>([
  ['no ca', { whenCalling: pair }, 'the CAs in pfx'],
  ['a ca that did not issue it', { ca: ROOT, whenCalling: pair }, 'the CAs in pfx'],
  ['a ca without the root', { ca: INTERMEDIATE, whenCalling: pair }, 'the CAs in pfx'],
  ['no other key', { ca: [ROOT, INTERMEDIATE], whenCalling: { cert: 2 } }, 'the key in pfx'],
  ['all its issuers in ca', { ca: ROOT + INTERMEDIATE, whenCalling: pair }, null],
  ['no verification', { whenCalling: { ...pair, rejectUnauthorized: false } }, null],
  ['another pfx', { whenCalling: { pfx: 2 } }, null],
])('outbound connections keep a pfx with %s only if they need it', (_, options, needed) => {
  const tls = { ...PFX, ...options }
  const mistake = findTlsMistake({ tls, mixed: null })
  expect(mistake).toEqual(needed && expect.stringContaining(needed))
  expect(outboundTls(tls).pfx === PFX.pfx).toBe(needed !== null)
})

test('a renewal warns if its pfx displaces the key of whenCalling.cert', () => {
  const [warn, checkTls] = [vi.fn(), vi.fn()]
  const tls = { key: ROOT, cert: ROOT, ca: ROOT, whenCalling: { cert: ROOT } }
  const options = { id: 'a', listen: [], tls, mixed: null, warn }
  peerTransport<PeerTls>(options as never, { checkTls } as never).renewTls(PFX)
  expect(warn.mock.calls).toEqual([[expect.stringContaining('the key in pfx'), 'TLS_OPTION']])
  expect(outboundTls(checkTls.mock.lastCall?.[0]).pfx).toBe(PFX.pfx)
})

test("a caller's certificate may match an inherited option of whenCalling", () => {
  const whenCalling = Object.create({ checkServerIdentity: () => undefined })
  const certificate = { subject: { CN: 'other' } } as never
  expect(checkCallerIdentity({}, 'b', certificate)).toBeInstanceOf(Error)
  expect(checkCallerIdentity({ whenCalling }, 'b', certificate)).toBeUndefined()
})
