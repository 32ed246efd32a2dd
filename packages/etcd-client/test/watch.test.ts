import { fromBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import * as errors from '@coracle/etcd-protocol/errors'
import type { WatchRequest } from '@coracle/etcd-protocol/wire'
import { describe, expect, test, vi } from 'vitest'
import { Code } from '../src/index.ts'
import { scripted, type SeenCall, settled } from './scripted.ts'

const at = (revision: number, cluster_id = 1) => ({ header: { revision, cluster_id } })
const created = (revision: number, cluster?: number) => ({
  ...at(revision, cluster),
  created: true,
})
const events = (...revisions: number[]) => ({
  events: revisions.map((mod_revision) => ({ kv: { mod_revision } })),
})
const startOf = ({ requests }: SeenCall): number =>
  toSafeInteger((requests[0] as WatchRequest).create_request?.start_revision)

/** Creates a watch without a start revision while the store is at revision 10. */
async function watching() {
  const script = scripted()
  const seen: number[] = []
  const follow = async (): Promise<void> => {
    for await (const { pair } of script.etcd.watch('k')) seen.push(pair.modRevision)
  }
  const ended = settled(follow())
  const stream = await script.next()
  await stream.answer(created(10))
  const reconnect = (lost: SeenCall): Promise<SeenCall> =>
    lost.answer(errors.stopped).then(script.next)
  return { ...script, seen, ended, stream, reconnect }
}

test.each([
  ['its creation', [], 11, []],
  ['its last event, whatever the header says', [{ ...at(90), ...events(12, 14) }], 15, [12, 14]],
  ['progress', [at(2 ** 40)], 2 ** 40 + 1, []],
  ['its last event, if progress is behind', [events(20), at(15)], 21, [20]],
  [
    'the last whole revision of fragments',
    [{ ...events(12, 13), fragment: true }, { ...events(13), fragment: true }, at(30)],
    13,
    [12],
  ],
  [
    'a revision in several fragments',
    [{ ...events(13), fragment: true }, events(13)],
    14,
    [13, 13],
  ],
])('a watch resumes after %s', async (_, responses, start, delivered) => {
  const { stream, reconnect, seen } = await watching()
  for (const response of responses) await stream.answer(response)
  const second = await reconnect(stream)
  await second.answer(created(2 ** 41))
  const third = await reconnect(second)
  await third.answer(created(2 ** 41))
  await third.answer(events(start))
  expect([startOf(second), startOf(third), seen]).toEqual([start, start, [...delivered, start]])
})

test.each([
  ['3.4.30', false],
  ['3.4.31', true],
  ['3.5.12', false],
  ['3.5.13', true],
  ['3.6.0', true],
])('sends progress requests only to safe etcd versions (%s: %s)', async (version, asks) => {
  const { stream, next } = await watching()
  await (await next()).answer({ version })
  await vi.advanceTimersByTimeAsync(10_000)
  expect(stream.requests).toHaveLength(asks ? 4 : 1)
})

test('rate-limits progress requests, except for watches with a custom interval', async () => {
  const { etcd, next, stream: first } = await watching()
  await (await next()).answer({ version: '3.6.0' })
  await first.answer(errors.permissionDenied)
  const ends: Promise<unknown>[] = []
  const streams: SeenCall[] = []
  for (let i = 0; i <= 200; i++) {
    const options = i === 0 ? { progressIntervalMs: 1_000 } : {}
    ends.push(etcd.watch('k', options)[Symbol.asyncIterator]().next())
    streams.push(await next())
    await streams.at(-1)!.answer(created(10))
  }
  await vi.advanceTimersByTimeAsync(20_000)
  expect(streams.map(({ requests }) => requests.length - 1)).toEqual([20, ...Array(200).fill(1)])
  await etcd.close()
  await Promise.all(ends)
})

test.each([
  ['throws in another cluster', created(50, 2), null, { code: Code.ABORTED }],
  ['throws after a restore', created(5), at(6), { code: Code.ABORTED }],
  ['continues on a lagging member', created(5), at(10), undefined],
  ['throws after a restore behind a proxy', created(11, 0), at(6), { code: Code.ABORTED }],
  ['throws in another cluster behind a proxy', created(11, 0), at(50, 2), { code: Code.ABORTED }],
])('a resumed watch %s', async (_, creation, read, error) => {
  const { etcd, stream, reconnect, next, ended } = await watching()
  await (await reconnect(stream)).answer(creation)
  if (read !== null) await (await next()).answer(read)
  await etcd.close()
  expect([await ended]).toMatchObject([error])
})

test('resumes a watch across embedded members with and without a known cluster id', async () => {
  const { stream, reconnect, seen } = await watching()
  const earlier = await reconnect(stream)
  const header = { revision: 10, cluster_id: fromBigInt(0xda39a3ee5e6b4b0dn) }
  await earlier.answer({ header, created: true })
  const upgraded = await reconnect(earlier)
  for (const response of [created(10), events(11)]) await upgraded.answer(response)
  expect(seen).toEqual([11])
})

test("does not mistake a proxy's synthesized revision for a cluster restore", async () => {
  const { stream, reconnect, next, seen } = await watching()
  const joined = await reconnect(stream)
  await joined.answer(created(11, 0))
  await (await next()).answer(at(10))
  const resumed = await reconnect(joined)
  for (const response of [created(10), events(11)]) await resumed.answer(response)
  expect(seen).toEqual([11])
})

test('retries watch creation if the proxy cannot reach a member', async () => {
  const { stream, reconnect, next } = await watching()
  const cancel_reason = 'rpc error: code = Unavailable desc = transport is closing'
  await (await reconnect(stream)).answer({ created: true, canceled: true, cancel_reason })
  expect(startOf(await next())).toBe(11)
})

test('applies the timeout to creating a watch but not to resuming it', async () => {
  const { etcd, stream, next, seen } = await watching()
  await stream.answer(errors.stopped)
  for (let failures = 0; failures < 100; failures++) await (await next()).answer(errors.noLeader)
  const resumed = await next()
  for (const response of [created(11), events(11)]) await resumed.answer(response)
  const unanswered = settled(etcd.watch('k')[Symbol.asyncIterator]().next())
  await vi.advanceTimersByTimeAsync(10_000)
  expect([seen, await unanswered]).toMatchObject([[11], { code: Code.DEADLINE_EXCEEDED }])
})

test('closing a watch iterator resolves a pending read and cancels the stream', async () => {
  const { etcd, next } = scripted()
  const watch = etcd.watch('k')[Symbol.asyncIterator]()
  const pending = watch.next()
  const stream = await next()
  await watch.return?.()
  expect([(await pending).done, stream.isCanceled]).toEqual([true, true])
})

describe('a mirror', () => {
  const pair = (key: number, value: number) => ({
    key: Uint8Array.of(key),
    value: Uint8Array.of(value),
    mod_revision: 2,
  })

  test('distinguishes binary keys and resyncs after the cluster is replaced', async () => {
    const { etcd, next } = scripted()
    const starting = etcd.mirror({ prefix: '' })
    await (await next()).answer({ ...at(10), kvs: [pair(0xfe, 1), pair(0xff, 1)] })
    const mirror = await starting
    expect([...mirror.pairs.keys()]).toEqual(['\udcfe', '\udcff'])
    const stream = await next()
    for (const response of [created(10), errors.stopped]) await stream.answer(response)
    await (await next()).answer(created(3, 2))
    await (await next()).answer({ ...at(3, 2), kvs: [pair(0xfe, 9)], more: true })
    await (await next()).answer(errors.compacted)
    expect(mirror.revision).toBe(10)
    await (await next()).answer({ ...at(4, 2), kvs: [pair(0xff, 7)] })
    expect([
      [...mirror.pairs.values()].map(({ value }) => value[0]),
      startOf(await next()),
    ]).toEqual([[7], 5])
  })

  test('includes its current revision in the error when reached() times out', async () => {
    const { etcd, next } = scripted()
    const starting = etcd.mirror('k')
    await (await next()).answer(at(10))
    const waiting = settled((await starting).reached(20, { timeoutMs: 100 }))
    await vi.advanceTimersByTimeAsync(100)
    expect(await waiting).toMatchObject({
      code: Code.DEADLINE_EXCEEDED,
      message: 'deadline exceeded: the mirror is at revision 10, and has not reached 20',
    })
  })

  test('fails on the first list error when retries are disabled', async () => {
    const { etcd, calls, next } = scripted()
    const starting = settled(etcd.mirror('k', { retry: false }))
    await (await next()).answer(errors.noLeader)
    expect(calls).toHaveLength(1)
    expect(await starting).toMatchObject({ message: errors.noLeader.message })
  })

  test.each([false, true])('warns of a timeout, unless it is observed (%s)', async (isObserved) => {
    using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    const { etcd, next } = scripted()
    const end = new AbortController()
    const starting = etcd.mirror('k', { signal: end.signal })
    await (await next()).answer(at(10))
    const mirror = await starting
    if (isObserved) mirror.ended.throwIfAborted()
    end.abort(new DOMException('over', 'TimeoutError'))
    await mirror.close()
    expect(warn).toHaveBeenCalledTimes(isObserved ? 0 : 1)
  })

  test('cannot be read after a timeout of its signal', async () => {
    const { etcd, next } = scripted()
    const end = new AbortController()
    const starting = etcd.mirror('k', { signal: end.signal })
    await (await next()).answer(at(10))
    const mirror = await starting
    const { pairs, ended } = mirror
    end.abort(new DOMException('over', 'TimeoutError'))
    expect(() => pairs.get('k')).toThrow('the mirror has stopped')
    await expect(mirror.reached(10)).rejects.toBe(ended.reason)
  })

  test.each([
    ['throws', (): unknown => JSON.parse('')],
    ['rejects', async (): Promise<unknown> => JSON.parse('')],
  ])('warns and continues if onChange %s', async (_, onChange) => {
    using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    const { etcd, next } = scripted()
    const starting = etcd.mirror('k', { onChange })
    await (await next()).answer(at(10))
    await using mirror = await starting
    const stream = await next()
    for (const response of [created(10), events(11), events(12)]) await stream.answer(response)
    await mirror.reached(12)
    expect(warn.mock.calls.map((call) => call.at(-1))).toEqual(Array(2).fill('CALLBACK_FAILED'))
  })
})

test('a watch uses a signal that its options inherit', async () => {
  const { etcd, next } = scripted()
  const end = new AbortController()
  const options = Object.create({ signal: end.signal }) as { signal: AbortSignal }
  const pending = etcd.watch('k', options)[Symbol.asyncIterator]().next()
  const stream = await next()
  await stream.answer(created(10))
  end.abort()
  expect([(await pending).done, stream.isCanceled]).toEqual([true, true])
})
