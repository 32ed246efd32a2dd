import { until } from '@coracle/tooling-test-support'
import { certify } from '@coracle/tooling-test-support/certificates'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { expect, test } from 'vitest'
import type { StartNode } from './nodes.ts'

const own = certify('own', '127.0.0.1')
const other = certify('other', '127.0.0.1')
const tls = { ...own, ca: own.cert }

/** In each case, node a calls node b. */
const CONNECTION_MISTAKES: readonly (readonly [
  name: string,
  a: object,
  b: object,
  warning: RegExp,
])[] = [
  ['another cluster name', { cluster: 'typo' }, {}, /a cannot connect.*typo/],
  ['an untrusted peer', { tls }, { tls: { ...tls, ...other } }, /a cannot connect.*certificate/],
  ['an untrusted caller', { tls: { ...tls, ...other } }, { tls }, /b keeps rejecting.*CERT/],
  ['a caller without TLS', {}, { tls }, /b keeps rejecting.*SSL/],
  [
    'a caller that checkCaller rejects',
    { tls },
    { tls: { ...tls, checkCaller: () => false } },
    /b keeps rejecting.*checkCaller/,
  ],
]

const limited = (...usages: ('serverAuth' | 'clientAuth')[]) =>
  certify('limited', '127.0.0.1', undefined, undefined, usages)
const [server, client] = [limited('serverAuth'), limited('clientAuth')]

const USAGE_CASES: readonly (readonly [name: string, tls: object, lacking: readonly string[]])[] = [
  ['no restriction', own, []],
  ['both usages', limited('serverAuth', 'clientAuth'), []],
  ['only serverAuth', { ...server, ca: server.cert }, ['clientAuth']],
  ['only clientAuth', client, ['serverAuth']],
  ['a certificate for each direction', { ...server, whenCalling: client }, []],
  ['swapped certificates', { ...client, whenCalling: server }, ['serverAuth', 'clientAuth']],
  ['only serverAuth, without mutual TLS', { ...server, requestCert: false }, []],
  ['only serverAuth, without verification', { ...server, rejectUnauthorized: false }, []],
  ['only clientAuth, without verification', { ...client, rejectUnauthorized: false }, []],
  [
    'swapped certificates, of which only the listener is verified',
    { ...client, rejectUnauthorized: false, whenCalling: { ...server, rejectUnauthorized: true } },
    ['serverAuth'],
  ],
  [
    'an issuer with only serverAuth',
    { ...certify('leaf', '127.0.0.1', 'limited'), ca: server.cert },
    ['clientAuth'],
  ],
  ['an unrelated CA with only serverAuth', { ca: server.cert }, []],
]

/** Options for a transport that retries without delay. */
const EAGER: object = { minReconnectMs: 1, maxReconnectMs: 1 }

export function testWarnings(startNode: StartNode): void {
  test.each(CONNECTION_MISTAKES)('warns about %s', async (_, ofA, ofB, pattern) => {
    using warnings = captureWarnings(/^node [ab] /)
    const a = await startNode('a', { ...EAGER, ...ofA })
    const { address } = await startNode('b', { ...EAGER, ...ofB })
    a.transport.setPeers([{ id: 'b', address }])
    await until(() => warnings.messages.length > 0)
    expect(warnings.messages).toEqual([expect.stringMatching(pattern)])
  })

  test('onWarning receives the warnings about options, with their codes', async () => {
    const received: string[] = []
    const { transport } = await startNode('a', {
      tls: own,
      onWarning: (message, code) => received.push(`${code} ${message}`),
    })
    transport.setPeers([{ id: 'b', address: 'nonsense' }])
    expect(received).toEqual(
      ['^TLS_OPTION', '^INVALID_ADDRESS'].map((each) => expect.stringMatching(each)),
    )
  })

  test.each<[string, object]>([
    ['keepAlive', { keepAlive: 1 }],
    ['hots', { listen: { host: '127.0.0.1', port: 0, hots: '' } }],
    ['lisen', { tls: own, mixed: { listen: 'tls', lisen: '' } }],
    ['CA', { tls: { ...own, CA: '' } }],
  ])('rejects the unknown option %s', async (name, options) => {
    await expect(startNode('a', options)).rejects.toThrow(`unknown option ${name}`)
  })

  test.each(USAGE_CASES)(
    'checks the extended key usage at the start and at each renewal: %s',
    async (_, given, lacking) => {
      const received: string[] = []
      const onWarning = (message: string, code?: string) => received.push(`${code} ${message}`)
      const expected = lacking.map((usage) =>
        expect.stringMatching(`^CERTIFICATE_USAGE node a .*CN=limited.* lacks ${usage}`),
      )
      await startNode('a', { tls: { ...tls, ...given }, onWarning })
      expect(received.splice(0)).toEqual(expected)
      const { transport } = await startNode('a', { tls, onWarning })
      transport.renewTls({ ...tls, ...given })
      expect(received).toEqual(expected)
    },
  )

  test('the error for a port that is in use has its code', async () => {
    const { address } = await startNode('a')
    const listen = { host: '127.0.0.1', port: Number(address.split(':')[1]) }
    await expect(startNode('b', { listen })).rejects.toMatchObject({ code: 'EADDRINUSE' })
  })
}
