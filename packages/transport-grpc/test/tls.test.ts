import { status } from '@grpc/grpc-js'
import { expect, test } from 'vitest'
import { certify } from '@coracle/tooling-test-support/certificates'
import { call, hello, startNode } from './nodes.ts'

const identity = certify('b', '127.0.0.1')
const tls = { ...identity, ca: identity.cert }

test('a TLS node rejects plaintext connections', async () => {
  const node = await startNode('b', { tls })
  const { code } = await call(node, 'messages', hello())
  expect(code).toBe(status.UNAVAILABLE)
})
