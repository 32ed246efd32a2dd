import { expect, test } from 'vitest'
import { replyRejection, welcomeMetadata } from '../src/handshake.ts'

test.each([
  ['other', 'b', 1, 'wrong cluster'],
  ['test', 'c', 1, 'wrong node'],
  ['test', 'b', 0, 'unsupported protocol version 0'],
  ['test', 'b', 2, 'unsupported protocol version 2'],
  ['', 'b', 1, 'did not identify itself'],
  ['test', '', 1, 'did not identify itself'],
])('rejects a reply from cluster "%s", node "%s" and version %i', (cluster, id, version, why) => {
  const reply = welcomeMetadata(cluster, id, version, { bulk: false })
  expect(replyRejection(reply, 'test', 'b')).toContain(why)
})
