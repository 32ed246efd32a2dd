import dns from 'node:dns'
import { expect, test, vi } from 'vitest'
import { Lookups } from '../src/network/lookups.ts'

test.each([
  ['a slow result is kept', 5_000, 4_999, null, 1],
  ['a slow result expires', 5_000, 5_000, null, 2],
  ['a fast result is not kept', 100, 0, null, 2],
  ['an error is not kept', 5_000, 0, new Error('timeout'), 2],
])('attempts share a running lookup, and %s', async (_, takesMs, pauseMs, error, queries) => {
  const found = [{ address: '127.0.0.1', family: 4 }]
  using now = vi.spyOn(performance, 'now').mockReturnValue(0)
  using lookup = vi.spyOn(dns, 'lookup').mockImplementation(() => {})
  const lookups = new Lookups()
  const find = () => new Promise((resolve) => lookups.find('a.test', {}, (...all) => resolve(all)))
  const respond = () => (lookup.mock.lastCall as unknown as Function[])[2]!(error, found)
  const attempts = [find(), find()]
  now.mockReturnValue(takesMs)
  respond()
  now.mockReturnValue(takesMs + pauseMs)
  attempts.push(find())
  respond()
  expect(await Promise.all(attempts)).toEqual(attempts.map(() => [error, found]))
  expect(lookup).toHaveBeenCalledTimes(queries)
})
