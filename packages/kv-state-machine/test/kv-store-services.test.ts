import { getEventListeners, once } from 'node:events'
import { inspect } from 'node:util'
import { RaftError } from '@coracle/raft-core'
import { until, virtualWorld } from '@coracle/test-clock'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { LONG } from '@coracle/tooling-vitest/long'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import {
  KvError,
  type KvKeys,
  type KvMirror,
  type KvRangeOptions,
  type KvStateMachine,
  kvStateMachine,
  type KvStore,
  startKvStore,
} from '../src/index.ts'
import { startCluster } from './kv-cluster.ts'

const sleep = (ms: number): Promise<void> => virtualWorld().clock.sleep(ms)
const SHORT_HISTORY = { autoCompaction: { mode: 'periodic', retentionMs: 1_000 } } as const
const putAll = (kv: KvStore, keys: readonly string[], value = '') =>
  kv.txn({ success: keys.map((put) => ({ put, value })) })
const contents = ({ pairs }: KvMirror) => [...pairs].map(([key, { text }]) => `${key}=${text}`)

/** Runs `action` between the commit of the node's `count`th proposal and its response. */
function beforeResponse(node: KvStore['node'], count: number, action: () => unknown): void {
  const propose = node.propose.bind(node)
  vi.spyOn(node, 'propose').mockImplementation(async (...args) => {
    const response = await propose(...args)
    if (--count === 0) await action()
    return response
  })
}

describe('a renewed lease', () => {
  test('outlives its TTL and a leader change, and deletes its keys when closed', async () => {
    const { kv, leader, isolate } = await startCluster()
    const lease = await kv.lease(15)
    await kv.put('key', '', { lease })
    await sleep(20_000)
    isolate(leader.id)
    await sleep(30_000)
    expect([lease.ended.aborted, (await kv.get('key'))?.lease]).toEqual([false, lease.id])
    const closed = lease.close()
    expect([lease.ended.aborted, await closed.then(() => kv.get('key'))]).toEqual([true, null])
  })

  test.each([
    ['grant', 1, 0],
    ['renewal', 2, 2_000],
  ])('ends before it expires if a partition follows a slow %s', async (_, count, sentAtMs) => {
    const { id, kv, node, leader, isolate } = await startCluster()
    // A new leader extends the leases that exist at its first expiry check.
    await sleep(500)
    const { clock } = virtualWorld()
    const expiresAtMs = clock.now + sentAtMs + 6_000
    beforeResponse(node, count, () => (isolate(id), sleep(3_000)))
    const lease = await kv.lease(6)
    await once(lease.ended, 'abort')
    expect(lease.ended.reason).toMatchObject({ code: 'UNAVAILABLE' })
    // The margin allows for clock drift.
    expect(clock.now).toBeLessThan(expiresAtMs - 200)
    expect(leader.stateMachine.lease(lease.id)).not.toBeNull()
    await sleep(1_000)
    expect(leader.stateMachine.lease(lease.id)).toBeNull()
  })

  test('is granted again if it expired before the response arrived', async () => {
    const { kv, node } = await startCluster()
    beforeResponse(node, 1, () => sleep(9_000))
    expect(await kv.leases.renew(await kv.lease(6))).toBe(6)
  })

  test('is rejected after three slow grants', async () => {
    const { kv } = await startCluster()
    const { grant } = kv.leases
    const slow = vi.spyOn(kv.leases, 'grant')
    for (let count = 0; count < 3; count++)
      slow.mockImplementationOnce((ttl) => grant(ttl).finally(() => sleep(4_500)))
    await expect(kv.lease(6)).rejects.toMatchObject({ code: 'UNAVAILABLE' })
    expect(slow).toHaveBeenCalledTimes(3)
  })

  test('survives failed renewals, which are retried after a short delay', async () => {
    const { kv, node } = await startCluster()
    const lease = await kv.lease(6)
    const propose = vi.spyOn(node, 'propose').mockRejectedValue(new KvError('NO_SPACE'))
    await sleep(4_500)
    expect(propose.mock.calls.length).toBeLessThan(10)
    propose.mockRestore()
    await sleep(10_000)
    expect(lease.ended.aborted).toBe(false)
  })

  test('reports the last failed renewal as the cause of its end', async () => {
    const { kv, node } = await startCluster()
    const lease = await kv.lease(6)
    const cause = new RaftError('PROPOSAL_DROPPED', 'the queue is full')
    const propose = vi.spyOn(node, 'propose').mockRejectedValue(cause)
    await once(lease.ended, 'abort')
    expect(lease.ended.reason).toMatchObject({ code: 'UNAVAILABLE', cause })
    propose.mockClear()
    await sleep(3_000)
    expect(propose).not.toHaveBeenCalled()
  })

  test('is renewed three times per TTL, until it is revoked', async () => {
    const { kv, node } = await startCluster()
    const lease = await kv.lease(6)
    const propose = vi.spyOn(node, 'propose')
    await sleep(7_000)
    expect(propose).toHaveBeenCalledTimes(3)
    await lease.revoke()
    expect(lease.ended.reason).toMatchObject({ code: 'LEASE_NOT_FOUND' })
    propose.mockClear()
    await sleep(7_000)
    expect(propose).not.toHaveBeenCalled()
  })

  test('can be closed without a quorum, although revoke() rejects', async () => {
    const { id, kv, isolate } = await startCluster()
    const lease = await kv.lease(60)
    isolate(id)
    await expect(lease.revoke()).rejects.toThrow(RaftError)
    await expect(lease.close()).resolves.toBeUndefined()
  })

  test('has already ended if the store closed during its grant', async () => {
    const { kv, node } = await startCluster()
    beforeResponse(node, 1, () => kv.close())
    expect((await kv.lease(6)).ended.reason).toMatchObject({ code: 'STOPPED' })
  })

  test('ends if a renewal is confirmed too late, even before its overdue timer runs', async () => {
    const { environment } = virtualWorld()
    let blockedMs = 0
    const now = () => environment.now() + blockedMs
    const { kv, node } = await startCluster({ environment: { ...environment, now } })
    beforeResponse(node, 2, () => (blockedMs = 4_000))
    const lease = await kv.lease(6)
    await sleep(2_100)
    expect(lease.ended.reason).toMatchObject({ code: 'UNAVAILABLE' })
  })

  test("is granted and renewed while the member's other writes are stuck", async () => {
    const { kv, network } = await startCluster({ maxPendingProposals: 2 })
    network.intercept((message) => (message.type === 'propose' && !message.urgent ? null : message))
    const put = () => void kv.put('key', '').catch(() => {})
    put()
    const lease = await kv.lease(6)
    put()
    await sleep(8_000)
    expect([await kv.leases.renew(lease), lease.ended.aborted]).toEqual([6, false])
  })

  test('ends when it is revoked elsewhere, or when the store closes', async () => {
    const { kv, leader } = await startCluster()
    const [revoked, other] = [await kv.lease(6), await kv.lease(6)]
    await leader.kv.leases.revoke(revoked.id)
    await sleep(2_500)
    await kv.close()
    expect([revoked, other].map(({ ended }) => ended.reason)).toMatchObject([
      { code: 'LEASE_NOT_FOUND' },
      { code: 'STOPPED' },
    ])
  })
})

describe('a renewed lease on a member that receives no entries', () => {
  async function startLagging() {
    const cluster = await startCluster()
    const lease = await cluster.kv.lease(6)
    await cluster.kv.put('key', '', { lease })
    const catchUp = cluster.network.intercept((message) =>
      message.type === 'append-entries' && message.to === cluster.id ? null : message,
    )
    await sleep(20_000)
    return { ...cluster, lease, catchUp }
  }

  test('is renewed, and ends before it expires once the member is partitioned', async () => {
    const { id, lease, leader, isolate } = await startLagging()
    expect(lease.ended.aborted).toBe(false)
    isolate(id)
    await new Promise((resolve) => lease.ended.addEventListener('abort', resolve))
    expect(await leader.kv.get('key')).not.toBeNull()
    await sleep(3_000)
    expect(await leader.kv.get('key')).toBeNull()
  })

  test('ends with LEASE_NOT_FOUND once the member applies a revocation', async () => {
    const { lease, leader, catchUp } = await startLagging()
    await leader.kv.leases.revoke(lease.id)
    catchUp()
    await sleep(3_000)
    expect(lease.ended.reason).toMatchObject({ code: 'LEASE_NOT_FOUND' })
  })
})

test('a member whose state machine hangs loses its leases and its leadership', async () => {
  const hung = new Set<KvStateMachine>()
  let resume = (): void => {}
  const blocked = new Promise<void>((resolve) => (resume = resolve))
  const { kv, leader } = await startCluster({}, () => {
    const machine = kvStateMachine()
    const cooperative = machine.cooperative.bind(machine)
    machine.cooperative = (...args) => {
      const inner = cooperative(...args)
      const apply: typeof inner.apply = (commands) =>
        hung.has(machine) ? blocked.then(() => inner.apply(commands)) : inner.apply(commands)
      return { ...inner, apply }
    }
    return machine
  })
  onTestFinished(resume)
  const lease = await leader.kv.lease(6)
  await kv.put('key', '', { lease })
  hung.add(leader.stateMachine)
  await sleep(25_000)
  expect(lease.ended.reason).toMatchObject({ code: 'UNAVAILABLE' })
  expect([leader.node.status().role, await kv.get('key')]).toEqual(['follower', null])
})

describe('a mirror', () => {
  test('reaches a revision that changed only other keys, without calling onChange', async () => {
    const { kv, leader } = await startCluster()
    const onChange = vi.fn<() => void>()
    const mirror = await kv.mirror({ prefix: 'm/' }, { onChange })
    await kv.put('other', '')
    await mirror.reached((await kv.delete('m/missing')).revision)
    const waiting = mirror.reached(mirror.revision + 1)
    await sleep(1_000)
    const { revision } = await leader.kv.put('other', '')
    await waiting
    expect(mirror.revision).toBe(revision)
    expect(onChange).not.toHaveBeenCalled()
  })

  test('has every earlier change when it reaches a revision of other keys', async () => {
    const { kv } = await startCluster()
    const mirror = await kv.mirror({ prefix: 'm/' })
    // These values overflow the watch's buffer, so that it catches up from history.
    const writes = Array.from({ length: 20 }, (_, n) => kv.put(`m/${n}`, new Uint8Array(100_000)))
    await mirror.reached((await kv.put('other', '')).revision)
    expect(mirror.pairs.size).toBe((await Promise.all(writes)).length)
  })

  test('loads without a quorum if consistency allows it, and catches up later', async () => {
    const { id, kv, leader, network, isolate } = await startCluster()
    await kv.put('flag', 'old')
    isolate(id)
    const { revision } = await leader.kv.put('flag', 'new')
    await expect(kv.mirror('flag')).rejects.toMatchObject({ code: 'UNAVAILABLE' })
    const mirror = await kv.mirror('flag', { consistency: { maxLagMs: Infinity } })
    expect(contents(mirror)).toEqual(['flag=old'])
    network.heal()
    await mirror.reached(revision)
    expect(contents(mirror)).toEqual(['flag=new'])
  })

  test('an async callback may wait for the mirror', async () => {
    const { kv } = await startCluster()
    let isDone = false
    const mirror: KvMirror = await kv.mirror('key', {
      // oxlint-disable-next-line typescript/no-misused-promises
      async onChange({ revision }) {
        await mirror.reached(revision + 1)
        isDone = true
      },
    })
    await kv.put('key', '')
    await kv.put('other', '')
    await until('the callback has finished', () => isDone)
    expect(mirror.revision).toBe(3)
  })

  test('does not warn if closing it aborts a callback', async () => {
    const { kv } = await startCluster()
    using warnings = captureWarnings(/./)
    const onChange = vi.fn((): unknown =>
      once(new EventTarget(), 'never', { signal: mirror.ended }),
    )
    const mirror = await kv.mirror('key', { onChange })
    await kv.put('key', '')
    await until('the callback has started', () => onChange.mock.calls.length > 0)
    await mirror.close()
    await expect(onChange.mock.results[0]?.value).rejects.toMatchObject({ name: 'AbortError' })
    expect(warnings.messages).toEqual([])
  })

  test(
    'never shows part of a revision that takes several event-loop iterations',
    LONG,
    async () => {
      const { kv } = await startCluster()
      const keys = Array.from({ length: 700 }, (_, n) => `${n}`)
      for (const group of 'abc')
        await putAll(
          kv,
          keys.map((key) => group + key),
        )
      const mirror = await kv.mirror({ prefix: '' })
      const sizes = new Set<number>()
      const deleted = kv.delete({ prefix: '' })
      while (mirror.pairs.size > 0) {
        sizes.add(mirror.pairs.size)
        await new Promise<void>((resolve) => virtualWorld().environment.schedule(resolve))
      }
      expect([...sizes, mirror.revision]).toEqual([2_100, (await deleted).revision])
    },
  )

  test('reports the difference after its history was compacted', async () => {
    const { id, kv, leader, network, isolate } = await startCluster(SHORT_HISTORY)
    await putAll(kv, ['kept', 'changed', 'deleted'], '1')
    const changes: string[] = []
    const mirror = await kv.mirror(
      { prefix: '' },
      {
        onChange({ events }) {
          for (const { type, pair, previous } of events)
            changes.push(`${type} ${pair.keyText} was ${previous?.text}`)
        },
      },
    )
    isolate(id)
    await leader.kv.put('changed', '2')
    // The recreated key has the same version as the mirror's copy.
    await leader.kv.delete({ from: 'changed', to: 'kept' })
    const { revision } = await leader.kv.put('changed', '3')
    await sleep(5_000)
    await leader.node.snapshot()
    await expect(mirror.reached(revision)).rejects.toMatchObject({ code: 'UNAVAILABLE' })
    network.heal()
    await mirror.reached(revision)
    expect(contents(mirror).sort()).toEqual(['changed=3', 'kept=1'])
    await until('the callback has run', () => changes.length > 0)
    expect(changes).toEqual(['put changed was 1', 'delete deleted was 1'])
  })

  /** Starts a mirror whose member misses a compacted write, and whose next list fails with `error`. */
  async function relisting(error: Error) {
    const { id, kv, node, leader, network, isolate } = await startCluster(SHORT_HISTORY)
    const mirror = await kv.mirror({ prefix: '' })
    isolate(id)
    await leader.kv.put('key', 'old')
    const { revision } = await leader.kv.put('key', 'new')
    await sleep(5_000)
    await leader.node.snapshot()
    vi.spyOn(node, 'read').mockRejectedValueOnce(error)
    network.heal()
    return { mirror, revision }
  }

  test.each([new KvError('COMPACTED'), new RaftError('UNAVAILABLE', 'interrupted')])(
    'lists its keys again if the list fails with $code',
    async (error) => {
      const { mirror, revision } = await relisting(error)
      await mirror.reached(revision)
      expect(contents(mirror)).toEqual(['key=new'])
    },
  )

  test.each([
    new KvError('FUTURE_REVISION'),
    Object.assign(new Error('the disk failed'), { code: 'UNAVAILABLE' }),
  ])('ends if the list fails with another error: $name', async (error) => {
    using warnings = captureWarnings(/a mirror has stopped/)
    const { mirror, revision } = await relisting(error)
    await expect(mirror.reached(revision)).rejects.toBe(error)
    expect(mirror.ended.reason).toBe(error)
    expect(warnings.messages).toEqual([expect.stringContaining(error.message)])
  })

  test('lists its keys only once, and then follows their changes', async () => {
    const { kv, node } = await startCluster()
    const read = vi.spyOn(node, 'read')
    const keys = { prefix: 'a' }
    const onChange = vi.fn<() => void>()
    await using mirror = await kv.mirror(keys, { onChange })
    keys.prefix = 'b'
    await mirror.reached((await putAll(kv, ['a', 'b'], '1')).revision)
    await mirror.reached((await kv.delete('a')).revision)
    await sleep(1)
    expect(read).toHaveBeenCalledOnce()
    expect(onChange.mock.calls).toMatchObject([
      [{ revision: 2, events: [{ type: 'put', pair: { keyText: 'a' }, previous: null }] }],
      [{ revision: 3, events: [{ type: 'delete', previous: { text: '1' } }] }],
    ])
  })

  test.each(['close', 'dispose', 'abort'] as const)('stops syncing after %s', async (how) => {
    const { kv, stateMachine } = await startCluster()
    const abort = new AbortController()
    const mirror = await kv.mirror('key', { signal: abort.signal })
    const waiting = mirror.reached(2).catch((error: unknown) => error)
    if (how === 'abort') abort.abort(new RaftError('STOPPED', 'cancelled'))
    else await (how === 'close' ? mirror.close() : mirror[Symbol.asyncDispose]())
    expect(await waiting).toMatchObject({ code: 'STOPPED' })
    await kv.put('key', '')
    expect([contents(mirror), stateMachine.watchCounts().watchers]).toEqual([[], 0])
    expect(getEventListeners(abort.signal, 'abort')).toEqual([])
  })

  test('stops waiting for a revision when the signal aborts', async () => {
    const { kv } = await startCluster()
    const { clock } = virtualWorld()
    const mirror = await kv.mirror('key')
    const abort = new AbortController()
    const waiting = mirror.reached(2, { signal: abort.signal })
    const abortedAtMs = clock.now
    abort.abort(new Error('cancelled'))
    await expect(waiting).rejects.toThrow('cancelled')
    expect([clock.now, getEventListeners(abort.signal, 'abort')]).toEqual([abortedAtMs, []])
    await expect(mirror.reached(1.5)).rejects.toThrow('revision must be')
    await expect(mirror.reached(1, { timeout: 1 } as never)).rejects.toThrow(
      'unknown option timeout',
    )
  })

  test('maps each invalid byte of a key to a lone surrogate', async () => {
    const { kv } = await startCluster()
    for (const key of [Uint8Array.of(0x61, 0x7f, 0x80), 'ä', '\uFEFFa']) await kv.put(key, '')
    const { pairs } = await kv.mirror({ prefix: '' })
    expect([...pairs.keys()]).toEqual(['a\x7f\udc80', 'ä', '\uFEFFa'])
  })

  test('keeps keys apart that are not valid UTF-8', async () => {
    const { kv } = await startCluster()
    for (const byte of [0xfe, 0xff]) await kv.put(Uint8Array.of(byte), '')
    const mirror = await kv.mirror({ prefix: '' })
    expect(mirror.pairs.size).toBe(2)
  })

  test.each(['its store stops', 'its signal times out'])(
    'rejects reads once %s, also through an earlier reference to the Map',
    async (cause) => {
      const { kv } = await startCluster({ onWarning() {} })
      const { revision } = await kv.put('key', '')
      const timeout = new AbortController()
      const mirror = await kv.mirror('key', { signal: timeout.signal })
      const { pairs } = mirror
      if (cause === 'its store stops') await kv.close()
      else timeout.abort(new DOMException('over', 'TimeoutError'))
      await mirror.close()
      const reads = [() => pairs.get('key'), () => pairs.size, () => [...pairs], () => pairs.keys()]
      for (const read of reads) expect(read).toThrow(expect.objectContaining({ code: 'STOPPED' }))
      await expect(mirror.reached(revision)).rejects.toBe(mirror.ended.reason)
    },
  )

  test.each([
    ['throws', () => JSON.parse('bug')],
    ['rejects', () => Promise.reject(new Error('bug'))],
  ])('keeps following if its callback %s, and warns each time', async (_, onChange) => {
    const warnings: unknown[] = []
    const { kv } = await startCluster({ onWarning: (...warning) => warnings.push(warning) })
    const mirror = await kv.mirror('key', { onChange })
    for (const value of ['first', 'second'])
      await mirror.reached((await kv.put('key', value)).revision)
    await until('both failures are reported', () => warnings.length === 2)
    expect([mirror.pairs.get('key')?.text, mirror.ended.aborted]).toEqual(['second', false])
    expect(warnings[1]).toEqual([expect.stringMatching(/onChange.*bug/), 'CALLBACK_FAILED'])
  })
})

describe('watches', () => {
  test('a batch contains complete revisions, and reports the last one', async () => {
    const { kv } = await startCluster()
    const batches = kv.watchBatches({ prefix: '' })
    expect((await batches.next()).value).toEqual({ events: [], revision: 1 })
    await putAll(kv, ['a', 'b', 'c'])
    const { events, revision } = (await batches.next()).value
    expect([events.length, revision]).toEqual([3, 2])
    const resumed = kv.watchBatches({ prefix: '' }, { startRevision: 2 })
    expect((await resumed.next()).value).toEqual({ events: [], revision: 1 })
  })

  test.each(['watch', 'watchBatches'] as const)(
    '%s() drops its buffered events when the signal aborts',
    async (method) => {
      const { kv } = await startCluster()
      const abort = new AbortController()
      const watch = kv[method]({ prefix: '' }, { signal: abort.signal })
      await Promise.all([watch.next(), putAll(kv, ['a', 'b'])])
      abort.abort()
      expect(await watch.next()).toEqual({ done: true, value: undefined })
      expect(getEventListeners(abort.signal, 'abort')).toEqual([])
      const aborted = kv[method]({ prefix: '' }, { signal: abort.signal })
      expect(await aborted.next()).toMatchObject({ done: true })
    },
  )

  test('invalid arguments and a closed store throw synchronously', async () => {
    const { kv } = await startCluster()
    expect(() => kv.watch('key', { startRevision: 0 })).toThrow('startRevision must be')
    expect(() => kv.watch('key', { revision: 1 } as never)).toThrow('unknown option revision')
    await kv.close()
    expect(() => kv.watch('key')).toThrow('the store is closed')
  })

  test('a bulk delete is delivered over several event-loop iterations', LONG, async () => {
    const { kv } = await startCluster()
    for (let n = 0; n < 5; n++)
      await putAll(
        kv,
        Array.from({ length: 1_000 }, (_, at) => `${n}/${at}`),
      )
    const watch = kv.watch({ prefix: '' })
    await kv.delete({ prefix: '' })
    await watch.next()
    let hasYielded = false
    virtualWorld().environment.schedule(() => (hasYielded = true))
    for (let count = 1; count < 5_000; count++) await watch.next()
    expect(hasYielded).toBe(true)
  })
})

test.each<[KvKeys, KvRangeOptions, string]>([
  [{ from: 'b', to: 'd' }, {}, 'bc'],
  [{ from: 'c' }, {}, 'cd'],
  [{ from: '', to: 'b' }, {}, 'a'],
  [{ from: 'c', to: 'c' }, {}, ''],
  [{ from: 'a', to: '' }, {}, ''],
  [{ from: '', to: '\0' }, {}, ''],
  [{ from: 'b' }, { order: 'descending', limit: 2 }, 'dc'],
  [{ prefix: '' }, { order: 'descending', after: 'c' }, 'ba'],
  [{ from: 'b', to: 'd' }, { order: 'descending', after: 'z' }, 'cb'],
  [{ from: 'b', to: 'd' }, { after: 'b' }, 'c'],
  [{ from: 'c' }, { after: 'a' }, 'cd'],
  [{ from: 'c', to: 'b' }, {}, ''],
  [{ from: 'b' }, { order: 'descending', after: 'b' }, ''],
])('the range %j with %j is "%s"', async (keys, options, expected) => {
  const { kv } = await startCluster()
  await putAll(kv, ['a', 'b', 'c', 'd'])
  expect((await kv.range(keys, options)).pairs.map(({ keyText }) => keyText).join('')).toBe(
    expected,
  )
})

test('an undefined bound does not delete every later key', async () => {
  const { kv } = await startCluster()
  await expect(kv.delete({ from: 'a', to: undefined } as never)).rejects.toThrow(TypeError)
})

test('the quota rejects puts and grants, but not deletes, until a compaction', async () => {
  using warnings = captureWarnings(/of its quota/)
  const { kv } = await startCluster({ ...SHORT_HISTORY, quotaBackendBytes: 250_000 })
  const value = new Uint8Array(100_000)
  const pending = [kv.put('key', value), kv.put('key', value)]
  await expect(kv.put('key', value)).rejects.toMatchObject({ code: 'NO_SPACE' })
  await Promise.all(pending)
  const txn = kv.txn({ failure: [{ put: 'key', value }] })
  await expect(txn).rejects.toMatchObject({ code: 'NO_SPACE' })
  await kv.delete('key')
  await sleep(5_000)
  expect(await kv.put('key', value)).toEqual({ revision: 5 })
  const full = await startCluster({ quotaBackendBytes: 1 })
  await expect(full.kv.leases.grant(9)).rejects.toMatchObject({ code: 'NO_SPACE' })
  expect(warnings.messages).toEqual([expect.stringContaining('80% of its quota of 250000 bytes')])
})

test('a full store accepts writes again after all keys were deleted in one revision', async () => {
  using warnings = captureWarnings(/of its quota/)
  const options = { ...SHORT_HISTORY, quotaBackendBytes: 100_000 }
  const { kv } = await startCluster(options, () =>
    kvStateMachine({ sweepAtOnce: 10, segmentBytes: 4_096 }),
  )
  // The tombstones of keys without values take as much space as the keys did.
  const keys = Array.from({ length: 100 }, (_, n) => `${n}`.padEnd(500, '-'))
  await putAll(kv, keys)
  await expect(putAll(kv, keys)).rejects.toMatchObject({ code: 'NO_SPACE' })
  await kv.delete({ prefix: '' })
  await sleep(5_000)
  expect(await putAll(kv, keys)).toMatchObject({ revision: 4 })
  await expect(putAll(kv, keys)).rejects.toMatchObject({ code: 'NO_SPACE' })
  expect(warnings.messages).toEqual([expect.stringContaining('quota of 100000 bytes')])
})

test('a member does not reuse the ID of a lease that another member has revoked', async () => {
  const { kv, leader } = await startCluster()
  const revoked = await leader.kv.leases.grant(60)
  await leader.kv.leases.revoke(revoked)
  await kv.leases.grant(60)
  await expect(leader.kv.leases.renew(revoked)).rejects.toMatchObject({ code: 'LEASE_NOT_FOUND' })
})

test('the quota counts the larger branch of a transaction, and no reads or deletes', async () => {
  const { kv } = await startCluster({ quotaBackendBytes: 150_000 })
  const [a, b] = ['a', 'b'].map((put) => ({ put, value: new Uint8Array(100_000) }))
  await expect(kv.txn({ success: [a!, b!] })).rejects.toMatchObject({ code: 'NO_SPACE' })
  expect(await kv.txn({ success: [a!], failure: [b!] })).toMatchObject({ succeeded: true })
  const full = await startCluster({ quotaBackendBytes: 1 })
  const txn = full.kv.txn({ success: [{ get: 'a' }, { delete: 'a' }] })
  expect(await txn).toMatchObject({ succeeded: true })
})

test.each<[object, string]>([
  [{ quotaBackendBytes: -1 }, 'quotaBackendBytes must be'],
  [{ quotaBackendBytes: 1, autoCompaction: { mode: 'revision', retention: 5 } }, 'periodic'],
  [{ autoCompaction: { mode: 'daily' } }, 'mode'],
  [{ stateMachine: {} }, 'stateMachine.cooperative must be'],
  [{ onWarning: true }, 'onWarning must be'],
])('the options %j are rejected', async (options, message) => {
  await expect(startCluster(options)).rejects.toThrow(message)
})

test('a quota is rejected if no compaction could ever free space', async () => {
  const options = { quotaBackendBytes: 1_000, autoCompaction: false } as const
  await expect(startCluster(options)).rejects.toThrow(/requires periodic/)
})

test('results survive JSON and logging', async () => {
  const { kv } = await startCluster()
  const lease = await kv.leases.grant(10)
  await kv.put('key', 'value', { lease: JSON.parse(JSON.stringify(lease)) })
  const pair = await kv.get('key')
  expect(await kv.leases.renew(JSON.parse(JSON.stringify(pair)).lease)).toBe(10)
  expect(inspect(pair)).toMatch(/keyText: 'key',\s+text: 'value'/)
  expect(JSON.parse(JSON.stringify(await kv.lease(10)))).toEqual({
    id: expect.any(String),
    ttl: 10,
  })
})

test("with cluster, a node's option is rejected instead of being ignored", async () => {
  const cluster = () => Promise.reject(new Error('started'))
  const options = { stateMachine: kvStateMachine(), cluster, tickMs: 50 }
  await expect(startKvStore(options)).rejects.toThrow(/tickMs.*startMember/)
})
