import { describe, expect, test } from 'vitest'
import { BatchSequences } from '../../src/node/batch-order.ts'
import { decodeReply } from '../../src/node/forwarding-reply.ts'
import { ForwardingWindow, MAX_BATCH_BYTES as BATCH } from '../../src/node/forwarding-window.ts'
import { LossDetector } from '../../src/node/retransmission.ts'

describe('the forwarding window', () => {
  /** Creates a window of twenty batches, with `count` batches in flight. */
  function open(count: number) {
    const pending = { bytes: count * BATCH, lastOrdered: count }
    return { pending, window: new ForwardingWindow(pending, { maxInflightBytes: 10 * BATCH }) }
  }

  test('is twice maxInflightBytes, and urgent batches alone do not fill it', () => {
    const { pending, window } = open(3)
    expect(window.freeBytes).toBe(17 * BATCH)
    pending.lastOrdered = 0
    expect(window.freeBytes).toBe(20 * BATCH)
  })

  test.each([
    [8, 4],
    [1.5, 1],
    [1, 20],
  ])('after a rejection with %d batches in flight holds %d batches', (count, size) => {
    const { window } = open(count)
    window.noteRejected({ isGap: false })
    expect(window.freeBytes).toBe((size - count) * BATCH)
  })

  test('grows again only in ticks in which the leader accepts a batch', () => {
    const { pending, window } = open(8)
    window.noteRejected({ isGap: false })
    pending.bytes = 0
    window.tick()
    expect(window.freeBytes).toBe(4 * BATCH)
    window.noteAccepted()
    window.tick()
    window.tick()
    expect(window.freeBytes).toBeCloseTo(4.2 * BATCH)
  })

  test('admits one batch at a time after a gap, until a batch is accepted', () => {
    const { pending, window } = open(1)
    window.noteRejected({ isGap: true })
    window.noteRejected({ isGap: false })
    expect(window.freeBytes).toBe(0)
    pending.lastOrdered = 0
    expect(window.freeBytes).toBe(BATCH)
    window.noteAccepted()
    expect(window.freeBytes).toBe(20 * BATCH)
  })

  test('is fully open for a new leader', () => {
    const { window } = open(8)
    window.noteRejected({ isGap: true })
    window.reset()
    expect(window.freeBytes).toBe(12 * BATCH)
  })

  test.each([
    [20, 1],
    [15, 5],
  ])('with %i batches in flight admits %i after a cancellation', (count, admitted) => {
    const { window } = open(count)
    window.noteCancelled()
    expect(window.freeBytes).toBe(admitted * BATCH)
    window.noteSent()
    expect(window.freeBytes).toBe((20 - count) * BATCH)
  })

  test('is saturated only if it is full although the leader accepts batches', () => {
    const { pending, window } = open(20)
    expect(window.isSaturated).toBe(false)
    window.noteAccepted()
    expect(window.isSaturated).toBe(true)
    pending.bytes -= 1
    expect(window.isSaturated).toBe(false)
    window.noteRejected({ isGap: true })
    expect(window.isSaturated).toBe(false)
  })
})

describe('a forwarded batch counts as lost', () => {
  test.each([
    [1, 1],
    [2, 2],
    [4, 8],
    [9, 10],
  ])('after a reported loss, once attempt %i is %i ticks old', (number, ticks) => {
    const losses = new LossDetector()
    const isLostAt = (now: number) => losses.isLost({ number, after: 0, tick: 20 }, now, 10)
    losses.noteReport(18)
    expect(isLostAt(99)).toBe(false)
    losses.noteReport(19)
    expect([isLostAt(19 + ticks), isLostAt(20 + ticks)]).toEqual([false, true])
  })

  test('if the leader has acknowledged a probe that was first sent after it', () => {
    const losses = new LossDetector()
    let lastId = 0
    const probeAt = (now: number) => losses.takeProbe(now, 10, () => ++lastId)
    const isLost = (tick: number) => losses.isLost({ number: 1, after: 0, tick }, 50, 10)
    expect([probeAt(5), probeAt(14), probeAt(15)]).toEqual([1, null, 1])
    losses.noteReply(7)
    expect(isLost(0)).toBe(false)
    losses.noteReply(1)
    expect([isLost(4), isLost(5), probeAt(25)]).toEqual([true, false, 2])
  })
})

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

test("a leader remembers the order of a follower's last 64 incarnations, for one term", () => {
  const sequences = new BatchSequences()
  const isRemembered = (others: number, term: number): boolean => {
    const node = `${others} in ${term}`
    const first = sequences.of(node, 0, 2)
    for (let incarnation = 1; incarnation <= others; incarnation++)
      sequences.of(node, incarnation, 2)
    return sequences.of(node, 0, term) === first
  }
  expect([isRemembered(63, 2), isRemembered(64, 2), isRemembered(0, 3)]).toEqual([
    true,
    false,
    false,
  ])
})

test('a leader considers a batch only once, because the follower may have requeued it', () => {
  const sequence = new BatchSequences().of('b', 0, 2)
  const batch = { type: 'propose', from: 'b', to: 'a', term: 2, id: 1, commands: [] } as const
  expect([sequence.admit(batch), sequence.admit(batch)]).toEqual([true, false])
})
