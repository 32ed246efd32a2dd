import { expect, test } from 'vitest'
import { identityOf } from '../src/identity.ts'

test.each([
  ['::ffff:10.0.0.1', '10.0.0.1:1'],
  ['::ffff:1', '[::ffff:1]:1'],
])('a client at %s is reported as %s', (remoteAddress, peer) => {
  expect(identityOf({ remoteAddress, remotePort: 1 }).peer).toBe(peer)
})
