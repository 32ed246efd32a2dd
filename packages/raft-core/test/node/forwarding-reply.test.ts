import { describe, expect, test } from 'vitest'
import { decodeReply } from '../../src/node/proposals/forwarding-reply.ts'

describe('a reply that accepts no command', () => {
  const order = { incarnation: 1, previous: 4 }
  const [original, resent] = [1, 2].map((number) => ({ number, after: 0, tick: 0 }))
  const rejection = { id: 5, accepted: 0, first: { term: 2, index: 9 } }

  test.each([
    ['a missing predecessor', { lastAppended: 3 }, order, original, 'out-of-order', 3],
    ['overload', { lastAppended: 4 }, order, original, 'refused', 4],
    ['a final rejection of a resent batch', { lastAppended: 4 }, order, resent, 'refused', 4],
    ['a leader that ignores the order', {}, order, original, 'refused', null],
    ['an urgent batch', { lastAppended: 3 }, null, original, 'refused', null],
    ['an oversized command', { first: { term: 0, index: 0 } }, order, original, 'too-large', null],
  ])('is decoded for %s', (_, fields, batchOrder, sent, type, lastAppended) => {
    const outcome = decodeReply({ ...rejection, ...fields }, { order: batchOrder, sent: sent! })
    expect(outcome).toEqual({ type, lastAppended })
  })

  test('is inconclusive if another copy of the batch may still be appended', () => {
    expect(decodeReply(rejection, { order, sent: resent! })).toEqual({ type: 'inconclusive' })
  })
})
