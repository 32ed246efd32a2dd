/** How `KvStore` delivers read results and watch events when the state machine reports an error. */
import { virtualTime } from '@coracle/test-clock'
import { describe, expect, test, vi } from 'vitest'
import { PairsGoneError, type PlannedPairs } from '../src/engine/pairs.ts'
import { kvStateMachine } from '../src/index.ts'
import { fetchPairs } from '../src/store/pair.ts'
import { Watches } from '../src/store/watches.ts'
import { WorkBudget } from '../src/store/work-budget.ts'
import { applyPut, bytes, read } from './requests.ts'

/** A lazily loaded result with two batches of one pair. `fetch` simulates each disk read. */
function lazyResult(fetch: () => void = () => {}) {
  const stateMachine = kvStateMachine()
  for (const key of 'ab') applyPut(stateMachine, key)
  const batches = read(stateMachine, 'a', 'c').kvs.map((kv) => ({ fetch, pairs: () => [kv] }))
  const result = {
    pins: 0,
    batches: () => batches,
    pin() {
      result.pins += 1
      return () => void (result.pins -= 1)
    },
  }
  return result as unknown as PlannedPairs & { readonly pins: number }
}

describe('reading a result from disk', () => {
  test('the files of a result are pinned only while it is read', async () => {
    const pinsDuringReads: number[] = []
    const result = lazyResult(() => pinsDuringReads.push(result.pins))
    const pairs = await fetchPairs(result, new WorkBudget(virtualTime(), 100), {})
    expect(pairs.map(({ keyText }) => keyText)).toEqual(['a', 'b'])
    expect(pinsDuringReads).toEqual([1, 1])
    expect(result.pins).toBe(0)
  })

  test('an aborted read stops at the next batch and unpins its files', async () => {
    const abort = new AbortController()
    const result = lazyResult(() => abort.abort(new Error('cancelled')))
    await expect(fetchPairs(result, new WorkBudget(virtualTime(), 100), abort)).rejects.toThrow(
      'cancelled',
    )
    expect(result.pins).toBe(0)
  })

  test('an expired result rejects with UNAVAILABLE and unpins its files', async () => {
    const result = lazyResult(() => {
      throw new PairsGoneError('a snapshot replaced the state')
    })
    await expect(fetchPairs(result, new WorkBudget(virtualTime(), 100), {})).rejects.toMatchObject({
      code: 'UNAVAILABLE',
    })
    expect(result.pins).toBe(0)
  })
})

test('a watch yields its buffered events before it throws a disk error', async () => {
  const environment = virtualTime()
  const stateMachine = kvStateMachine()
  const stream = stateMachine.watchStream({ schedule: (turn) => environment.schedule(turn) })
  vi.spyOn(stateMachine, 'watchStream').mockReturnValue(stream)
  const watch = vi.spyOn(stream, 'watch')
  const request = { key: bytes('a'), rangeEnd: bytes('c'), startRevision: 2 }
  const events = new Watches(stateMachine, environment).open(request, undefined)
  const first = events.next()
  applyPut(stateMachine, 'a')
  expect((await first).value).toMatchObject({ pair: { keyText: 'a' } })

  applyPut(stateMachine, 'b')
  const [, sink] = watch.mock.calls[0]!
  sink.failed!(new Error('the disk failed'))
  expect((await events.next()).value).toMatchObject({ pair: { keyText: 'b' } })
  await expect(events.next()).rejects.toThrow('the disk failed')
})

test("an unread event does not refer to the store's memory", async () => {
  const stateMachine = kvStateMachine()
  const watches = new Watches(stateMachine, virtualTime())
  const events = watches.open({ key: bytes('a'), rangeEnd: bytes(''), startRevision: 2 }, undefined)
  const first = events.next()
  applyPut(stateMachine, 'a')
  await first
  applyPut(stateMachine, 'a', 'unread')
  // A view of the segment would show this change.
  read(stateMachine, 'a').kvs[0]!.value.fill(0)
  expect((await events.next()).value).toMatchObject({ pair: { text: 'unread' } })
  await events.return?.()
})
