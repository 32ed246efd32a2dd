import { until } from '@coracle/tooling-test-support'
import { certify } from '@coracle/tooling-test-support/certificates'
import { withUndefined } from '@coracle/tooling-test-support/options'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { expect, test } from 'vitest'
import { beat, refusals, type StartNode, type TestOptions } from './nodes.ts'

const identity = certify('member', '127.0.0.1')
const tls = { ...identity, ca: identity.cert }

export function testUndefinedOptions(
  startNode: StartNode,
  resolveOptions: (options: TestOptions) => object,
): void {
  test('an undefined option has its default', () => {
    const required = {
      id: 'a',
      cluster: 'test',
      listen: { host: '127.0.0.1', port: 0 },
      trace() {},
    }
    expect(resolveOptions(withUndefined(required))).toStrictEqual({
      ...resolveOptions(required),
      incarnation: expect.any(String),
      trace: expect.any(Function),
    })
  })

  test('nodes connect with undefined TLS options, also after renewTls', async () => {
    const options = {
      listen: withUndefined({ host: '127.0.0.1', port: 0 }),
      tls: withUndefined({ ...tls, whenCalling: withUndefined() }),
    }
    const [a, b] = [await startNode('a', options), await startNode('b', options)]
    a.transport.renewTls(withUndefined({ whenCalling: withUndefined() }))
    a.transport.setPeers([{ id: 'b', address: b.address }])
    await until(() => (beat(a.transport), b.received.length > 0))
    expect(refusals(b)).toEqual([])
  })

  test.for([[undefined], [null], ['true']])(
    'a caller without a certificate is rejected if requestCert is %j',
    async ([requestCert]) => {
      using _ = captureWarnings(/tls needs key and cert/)
      const b = await startNode('b', {
        tls: withUndefined({ ...tls, requestCert: requestCert as never }),
      })
      const a = await startNode('a', { tls: { ca: tls.ca } })
      a.transport.setPeers([{ id: 'b', address: b.address }])
      await until(() => (beat(a.transport), b.received.length + refusals(b).length > 0))
      expect(b.received).toEqual([])
    },
  )
}
