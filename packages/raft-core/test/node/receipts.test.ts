import { expect, test } from 'vitest'
import type { AppendEntries, Receipt } from '../../src/messages.ts'
import { ReceiptTracker } from '../../src/node/proposals/receipts.ts'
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
  return {
    log,
    tracker,
    message,
    append,
    select: (from: number, to: number) => tracker.select(message(from, to)),
  }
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

test('a message has no records for batches that end before it or begin after it', () => {
  const { append, select } = open()
  const [, second] = [append(1, 1, 2), append(1, 3, 3), append(1, 6, 2)]
  expect([select(3, 6).batches, select(4, 4).batches]).toEqual([[second], []])
})

test('a resent message does not duplicate its records', () => {
  const { append, select } = open()
  append(1, 1, 2)
  const resent = append(1, 1, 2)
  expect(select(1, 3).batches).toEqual([resent])
})

test('a batch is found only by its node and id, and only after the given index', () => {
  const { append, tracker } = open()
  const [first, second] = [append(1, 1, 2), append(1, 3, 1)]
  expect([tracker.find(first, 0), tracker.find(second, 2)]).toEqual([first, second])
  expect([tracker.find(second, 3), tracker.find({ ...first, node: 'b' }, 0)]).toEqual([null, null])
})

test('a batch whose record may have been evicted is reported as unknown', () => {
  const { append, tracker } = open()
  const [first] = Array.from({ length: 33 }, (_, at) => append(1, at + 1, 1))
  tracker.trim()
  expect([tracker.find(first!, 0), tracker.find(first!, 1)]).toEqual(['unknown', null])
})

test.each([
  [2, [], 1],
  [3, [2], 3],
  [9, [2, 3], 4],
])('if records are complete from %i, the entries %j are reported', (from, lacking, complete) => {
  const { append, tracker, message, select } = open()
  append(1, 1, 4)
  const entries = tracker.copyFrom({
    ...message(2, 4),
    receipts: { completeFrom: from, batches: [] },
  })
  expect([entries.map(({ index }) => index), select(2, 4).completeFrom]).toEqual([
    lacking,
    complete,
  ])
})

test('the records of a message whose entries were rejected are ignored', () => {
  const { append, tracker, message } = open()
  const receipt = append(1, 1, 1)
  const rejected = { ...receipt, id: 7, first: { term: 2, index: 2 } }
  const entries = [{ index: 2, term: 2, type: 'command', data: text('x') }] as const
  const receipts = { completeFrom: 9, batches: [rejected] }
  expect(tracker.copyFrom({ ...message(2, 2), entries, receipts })).toEqual([])
  expect(tracker.find(rejected, 0)).toBeNull()
})
