import { status } from '@grpc/grpc-js'
import { expect, expectTypeOf, test } from 'vitest'
import type { PeerTlsOption } from '@coracle/raft-core/internal/node'
import { certify } from '@coracle/tooling-test-support/certificates'
import type { TlsMaterial } from '../src/options.ts'
import { call, hello, startNode } from './nodes.ts'

const identity = certify('b', '127.0.0.1')
const tls = { ...identity, ca: identity.cert }

test('a TLS node rejects plaintext connections', async () => {
  const node = await startNode('b', { tls })
  const { code } = await call(node, 'messages', hello())
  expect(code).toBe(status.UNAVAILABLE)
})

test('every TLS option is copied, even if it is inherited', () => {
  type Name = keyof TlsMaterial | keyof NonNullable<TlsMaterial['whenCalling']>
  expectTypeOf<Exclude<Name, PeerTlsOption>>().toBeNever()
})
