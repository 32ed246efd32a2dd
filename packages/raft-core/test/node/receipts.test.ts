import { expect, test } from 'vitest'
import type { AppendEntries, Receipt } from '../../src/messages.ts'
import { ReceiptTracker } from '../../src/node/receipts.ts'
import { text } from '../support/messages.ts'

/** Creates a fake log and a `ReceiptTracker` for it. */
function open() {
  const terms: number[] = []
  const log = {
    firstIndex: 1,
    get lastIndex() {
      return terms.length
    },
    termAt: (index: number) => terms[index - 1] ?? 0,
  }
  const tracker = new ReceiptTracker(log)
  const message = (from: number, to: number): AppendEntries => ({
    type: 'append-entries',
    from: 'a',
    to: 'b',
    term: 9,
    prevLog: { index: from - 1, term: log.termAt(from - 1) },
    entries: terms
      .slice(from - 1, to - 1)
      .map((term, at) => ({ index: from + at, term, type: 'command', data: text('x') })),
    commitIndex: 0,
    round: 0,
  })
  /** Appends a batch at `index` as the leader of `term`, overwriting any existing entries. */
  const append = (term: number, index: number, accepted: number): Receipt => {
    terms.splice(index - 1, Infinity, ...Array<number>(accepted).fill(term))
    const receipt = { node: 'c', id: term * 100_000 + index, accepted, first: { term, index } }
    const receipts = { completeFrom: 1, batches: [receipt] }
    expect(tracker.copyFrom({ ...message(index, index + accepted), receipts })).toEqual([])
    return receipt
  }
  return { log, append, select: (from: number, to: number) => tracker.select(message(from, to)) }
}

test('AppendEntries includes only the deduplication records for the entries that it carries', () => {
  const { append, select } = open()
  const [, second, third] = [append(1, 1, 2), append(1, 3, 3), append(1, 6, 2), append(1, 8, 1)]
  expect(select(5, 7)).toEqual({ completeFrom: 1, batches: [second, third] })
})

test('overwriting log entries also replaces their deduplication records', () => {
  const { append, select } = open()
  const kept = append(1, 1, 1)
  append(3, 2, 1)
  append(3, 3, 1)
  const replacing = append(2, 2, 3)
  expect(select(1, 5)).toEqual({ completeFrom: 1, batches: [kept, replacing] })
})

test("a batch's deduplication record is discarded once its first entry is compacted", () => {
  const { log, append, select } = open()
  append(1, 1, 3)
  log.firstIndex = 2
  const next = append(1, 4, 1)
  expect(select(2, 5)).toEqual({ completeFrom: 4, batches: [next] })
})

test('evicting old deduplication records advances completeFrom', () => {
  const { append, select } = open()
  for (let index = 1; index <= 5_000; index++) append(1, index, 1)
  const { completeFrom, batches } = select(1, 5_001)
  expect(completeFrom).toBeGreaterThan(1)
  expect([batches[0]?.first.index, batches.length]).toEqual([completeFrom, 5_001 - completeFrom])
})
