import { describe, expect, test } from 'vitest'
import {
  ForwardingWindow,
  MAX_BATCH_BYTES as BATCH,
} from '../../src/node/proposals/forwarding-window.ts'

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

  test.each([8, 1.5])(
    'shrinks after a rejection with %d batches in flight, but admits one',
    (count) => {
      const { pending, window } = open(count)
      window.noteRejected({ isGap: false })
      pending.bytes = 0
      expect(window.freeBytes).toBeLessThan(count * BATCH)
      expect(window.freeBytes).toBeGreaterThanOrEqual(BATCH)
    },
  )

  test('grows again only in ticks in which the leader accepts a batch', () => {
    const { pending, window } = open(8)
    window.noteRejected({ isGap: false })
    pending.bytes = 0
    const reduced = window.freeBytes
    window.tick()
    expect(window.freeBytes).toBe(reduced)
    window.noteAccepted()
    window.tick()
    expect(window.freeBytes).toBeGreaterThan(reduced)
  })

  test('stops growing when the leader stops accepting batches', () => {
    const { window } = open(8)
    window.noteRejected({ isGap: false })
    window.noteAccepted()
    window.tick()
    const { freeBytes } = window
    window.tick()
    expect(window.freeBytes).toBe(freeBytes)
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
