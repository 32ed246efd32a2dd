import { getEventListeners } from 'node:events'
import * as errors from '@coracle/etcd-protocol/errors'
import { describe, expect, test, vi } from 'vitest'
import { NotSentError } from '../src/call/carrier.ts'
import { Code, type EtcdClient } from '../src/index.ts'
import { scripted, settled } from './scripted.ts'

type Call = (etcd: EtcdClient) => Promise<unknown>

const READS: Call[] = [(etcd) => etcd.get('k'), (etcd) => etcd.txn({ success: [{ get: 'k' }] })]
const WRITES: Call[] = [
  (etcd) => etcd.put('k', ''),
  (etcd) => etcd.delete('k'),
  (etcd) => etcd.txn({ failure: [{ txn: { success: [{ delete: 'k' }] } }] }),
]

test.each([
  [new NotSentError('never sent'), 'next endpoint', 'next endpoint'],
  [errors.noLeader, 'next endpoint', 'next endpoint'],
  [errors.notSupportedForLearner, 'next endpoint', 'next endpoint'],
  [errors.tooManyRequests, 'again', 'again'],
  [errors.timeout, 'next endpoint', 'unknown'],
  [errors.leaderChanged, 'next endpoint', 'unknown'],
  [errors.stopped, 'next endpoint', 'unknown'],
  [errors.noSpace, 'not-applied', 'unknown'],
  [new errors.EtcdError(Code.INTERNAL, 'something new'), 'not-applied', 'unknown'],
  [errors.permissionDenied, 'not-applied', 'not-applied'],
  [errors.compacted, 'not-applied', 'not-applied'],
  [errors.invalidAuthToken, 'not-applied', 'not-applied'],
])('applies the retry policy for %s (read: %s, write: %s)', async (error, ofReads, ofWrites) => {
  const { etcd, calls, next } = scripted()
  for (const call of [...READS, ...WRITES]) {
    const result = settled(call(etcd))
    const first = await next()
    await first.answer(error)
    const expected = READS.includes(call) ? ofReads : ofWrites
    if (calls.at(-1) === first) {
      expect(await result).toMatchObject({
        code: error.code,
        message: error.message,
        outcome: expected,
      })
      continue
    }
    const second = await next()
    await second.answer({})
    expect(second.endpoint === first.endpoint ? 'again' : 'next endpoint').toBe(expected)
    expect(await result).not.toBeInstanceOf(Error)
  }
})

test('fails on the first error when retries are disabled', async () => {
  const { etcd, calls, next } = scripted()
  const put = settled(etcd.put('k', '', { retry: false }))
  await (await next()).answer(errors.notSupportedForLearner)
  expect(calls).toHaveLength(1)
  expect(await put).toMatchObject({ code: Code.FAILED_PRECONDITION, outcome: 'not-applied' })
})

describe('the deadline', () => {
  test('cancels an in-flight write, reports an unknown outcome and fails over', async () => {
    const { etcd, next } = scripted()
    const put = settled(etcd.put('k', ''))
    await vi.advanceTimersByTimeAsync(10_000)
    expect(await put).toMatchObject({
      code: Code.DEADLINE_EXCEEDED,
      outcome: 'unknown',
      endpoint: 'member0',
    })
    expect(await next()).toMatchObject({ isCanceled: true, metadata: { hasleader: 'true' } })
    const status = etcd.status()
    const call = await next()
    expect([call.endpoint, call.metadata]).toEqual([1, {}])
    await Promise.all([call.answer({}), status])
  })

  test.each<[string, Call]>([
    ['a put', (etcd) => etcd.put('k', '')],
    ['a lock', (etcd) => etcd.raw.call('v3lockpb.Lock/Lock')],
  ])('stops retrying %s with backoff and reports the last error', async (_, call) => {
    const { etcd, calls, next } = scripted()
    const result = settled(call(etcd))
    await expect(async () => {
      while (calls.length < 50) await (await next()).answer(errors.noLeader)
    }).rejects.toThrow('no further call')
    expect(await result).toMatchObject({ message: errors.noLeader.message, outcome: 'not-applied' })
  })

  test.each<[string, Call]>([
    ['a lock that waits', (etcd) => etcd.raw.call('v3lockpb.Lock/Lock')],
    ['Infinity', (etcd) => etcd.put('k', '', { timeoutMs: Infinity })],
  ])('does not apply to %s, which is cancelled when the client closes', async (_, call) => {
    const { etcd } = scripted()
    const result = settled(call(etcd))
    await vi.advanceTimersByTimeAsync(2 ** 33)
    await etcd.close()
    expect(await result).toMatchObject({ code: Code.CANCELLED, outcome: 'unknown' })
    expect(await settled(call(etcd))).toMatchObject({
      code: Code.CANCELLED,
      outcome: 'not-applied',
    })
  })
})

test('concurrent calls share one abort listener and reject with the abort reason', async () => {
  const { etcd, calls } = scripted()
  const stop = new AbortController()
  const gets = Array.from({ length: 20 }, () => settled(etcd.get('k', { signal: stop.signal })))
  expect(getEventListeners(stop.signal, 'abort')).toHaveLength(1)
  stop.abort('enough')
  expect(new Set(await Promise.all(gets))).toEqual(new Set(['enough']))
  expect([
    getEventListeners(stop.signal, 'abort'),
    calls.every(({ isCanceled }) => isCanceled),
  ]).toEqual([[], true])
})

test('coalesces logins and keeps the new token after a stale auth error', async () => {
  const { etcd, calls, next } = scripted({ user: { name: 'app', password: 'secret' } })
  const puts = Promise.all([etcd.put('a', ''), etcd.put('b', '')])
  await (await next()).answer({ token: 'old' })
  const [a, b] = [await next(), await next()]
  await a.answer(errors.invalidAuthToken)
  await (await next()).answer({ token: 'new' })
  await (await next()).answer({})
  await b.answer(errors.authOldRevision)
  await (await next()).answer({})
  expect(calls.map(({ name, metadata }) => metadata['token'] ?? name).join(' ')).toBe(
    'Authenticate old old Authenticate new new',
  )
  await puts
})

test('retries a snapshot only before the first chunk arrives', async () => {
  const { etcd, next } = scripted()
  const chunks = etcd.snapshot({ serializable: true })[Symbol.asyncIterator]()
  const second = settled(chunks.next().then(() => chunks.next()))
  await (await next()).answer(errors.stopped)
  const again = await next()
  await again.answer({ blob: Uint8Array.of(1) })
  await again.answer(errors.stopped)
  expect(await second).toMatchObject({ code: Code.UNAVAILABLE })
})
