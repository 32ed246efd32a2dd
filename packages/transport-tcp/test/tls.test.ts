import type { PeerTlsOption } from '@coracle/raft-core/internal/node'
import { refusals } from '@coracle/test-transport'
import { until } from '@coracle/tooling-test-support'
import { expect, expectTypeOf, test } from 'vitest'
import { certify } from '@coracle/tooling-test-support/certificates'
import type { TlsMaterial } from '../src/options.ts'
import { call, hello, startNode } from './nodes.ts'

const identity = certify('b', '127.0.0.1')
const tls = { ...identity, ca: identity.cert }

test('a TLS node rejects plaintext connections', async () => {
  const node = await startNode('b', { tls })
  const { socket, closed } = call(node.port)
  socket.resume()
  socket.write(hello())
  await closed
  expect(refusals(node)).toEqual([expect.stringContaining('TLS failed')])
})

test('a node traces a connection with an untrusted certificate', async () => {
  const node = await startNode('b', { tls })
  const stranger = await startNode('a', {
    tls: { ...certify('stranger', '127.0.0.1'), ca: tls.ca },
  })
  stranger.transport.setPeers([{ id: 'b', address: node.address }])
  await until(() => refusals(node).length > 0)
  expect(node.received).toEqual([])
})

test('every TLS option is copied, even if it is inherited', () => {
  type Name = keyof TlsMaterial | keyof NonNullable<TlsMaterial['whenCalling']>
  expectTypeOf<Exclude<Name, PeerTlsOption>>().toBeNever()
})
