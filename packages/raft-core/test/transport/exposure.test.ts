import { describe, expect, test } from 'vitest'
import { resolveNetworkOptions } from '../../src/transport/index.ts'
import { peerTransport } from '../../src/transport/peer-transport.ts'
import { PFX, ROOT } from './pfx.ts'

const ANYWHERE = { host: '0.0.0.0', port: 0 }
const LOOPBACK = { host: '127.0.0.1', port: 0 }
const PAIR = { key: ROOT, cert: ROOT }
const TLS = { ...PAIR, ca: ROOT }

/** Creates a transport that is never started. */
function create(options: object) {
  const given = { id: 'a', cluster: 'test', listen: ANYWHERE, onWarning() {}, ...options }
  return peerTransport(resolveNetworkOptions(given), { checkTls() {} } as never)
}

describe('without tls', () => {
  test.each([
    'localhost',
    'LocalHost',
    '127.0.0.1',
    '127.255.0.19',
    '::1',
    '0:0:0:0:0:0:0:1',
    '::ffff:127.0.0.1',
    '::FFFF:7f00:2',
  ])('a transport may listen on %s', (host) => {
    expect(() => create({ listen: { host, port: 0 } })).not.toThrow()
  })

  test('a transport may listen on a Unix socket', () => {
    expect(() => create({ listen: { path: '/run/peer.sock', port: undefined } })).not.toThrow()
  })

  test.each<object>([
    ...['', '0.0.0.0', '::', '10.0.0.1', '::ffff:10.0.0.1', '::ffff:0.0.0.0', '1::1', '::11']
      .concat('node-a', 'localhost.test', '127.0.0.1.test', '127.0.0.256')
      .map((host) => ({ host, port: 0 })),
    { port: 0 },
    { host: undefined, port: '0' },
    { path: '/run/peer.sock', port: 0 },
    { path: '/run/peer.sock', port: null },
    { ...LOOPBACK, fd: 3 },
    { ...LOOPBACK, handle: {} },
  ])('listening on %j requires insecure', (place) => {
    const listen = [LOOPBACK, place]
    expect(() => create({ listen })).toThrow(TypeError)
    expect(() => create({ listen, insecure: false })).toThrow('set tls with key, cert and ca')
    expect(() => create({ listen, insecure: true })).not.toThrow()
  })

  test('insecure must be a boolean', () => {
    expect(() => create({ insecure: 'false' })).toThrow('insecure must be a boolean')
  })
})

describe.each<[string, object]>([
  ['set tls.ca', { ca: null }],
  ['remove tls.requestCert', { requestCert: false }],
  ['remove tls.rejectUnauthorized', { rejectUnauthorized: false }],
  ['set tls.whenCalling.ca', { whenCalling: { ca: '' } }],
  ['remove tls.whenCalling.rejectUnauthorized', { whenCalling: { rejectUnauthorized: false } }],
])('beyond loopback, the advice is to %s for %j', (advice, weaker) => {
  test('when the transport is created', () => {
    const tls = { ...TLS, ...weaker }
    expect(() => create({ tls })).toThrow(advice)
    expect(() => create({ tls, insecure: true })).not.toThrow()
    expect(() => create({ tls, listen: LOOPBACK })).not.toThrow()
  })

  test('in a renewal, which has no effect', () => {
    const transport = create({ tls: TLS })
    expect(() => transport.renewTls(weaker)).toThrow(advice)
    expect(() => transport.renewTls(PAIR)).not.toThrow()
    expect(() => create({ tls: TLS, insecure: true }).renewTls(weaker)).not.toThrow()
  })
})

test.each<[string, object]>([
  ['no ca', PAIR],
  ['an empty ca', { ...PAIR, ca: '' }],
  ['a ca only for outbound connections', { ...PAIR, whenCalling: { ca: ROOT } }],
  ['a pfx', PFX],
  ['a checkCaller', { ...PAIR, checkCaller: () => true }],
  ['an SNICallback', { ...PAIR, SNICallback() {} }],
])('tls with %s is rejected, because it trusts the public CAs', (_, tls) => {
  expect(() => create({ tls })).toThrow('set tls.ca')
  expect(() => create({ tls: { ...tls, ca: ROOT } })).not.toThrow()
})

test.each<[boolean, string, object[]]>([
  [false, 'plain', [ANYWHERE]],
  [false, 'tls', [ANYWHERE, { ...ANYWHERE, secure: false }]],
  [true, 'tls', [ANYWHERE, { ...LOOPBACK, secure: false }]],
  [true, 'plain', [{ ...ANYWHERE, secure: true }, LOOPBACK]],
])('mixed mode is allowed: %s, for %s on %j', (isAllowed, mode, listen) => {
  const creating = expect(() => create({ tls: TLS, mixed: { listen: mode }, listen }))
  if (isAllowed) creating.not.toThrow()
  else creating.toThrow('plaintext listener')
})
