import { getEventListeners, once } from 'node:events'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { type EmbeddedServer, startServer } from '@coracle/etcd-api'
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { type Environment, ENVIRONMENT } from '@coracle/etcd-client/internal'
import { startProgram } from '@coracle/tooling-processes/program'
import { FROM_SOURCES, until } from '@coracle/tooling-test-support'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { LONG } from '@coracle/tooling-vitest/long'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import {
  coordination,
  type Coordination,
  type Grant,
  type ScheduledRun,
  type ScheduleOptions,
} from '../src/index.ts'

let server: EmbeddedServer
let etcd: EtcdClient
let locks: Coordination
let reported: string[]

beforeAll(async () => {
  server = await startServer({ listen: ['127.0.0.1:0'] })
  etcd = server.client
  locks = withStubs({})
})
beforeEach(async () => {
  reported = []
  await server.reset()
})
afterEach(() =>
  until('all leases are revoked', async () => (await etcd.leases.list()).length === 0 || null),
)
afterAll(() => server.close())

const LOST_RESPONSE = new ClientError(
  { code: Code.UNAVAILABLE, message: 'lost' },
  { outcome: 'unknown' },
)

/** Creates a coordination instance with some client methods stubbed. */
function withStubs(replaced: Partial<EtcdClient>): Coordination {
  return coordination(
    { ...etcd, ...replaced },
    { ttl: 600, onError: ({ message }) => reported.push(message) },
  )
}

/**
 * Like `withStubs`, but the instance's retry delays and grace periods expire immediately. Request
 * timeouts and lease renewals belong to the client, and are unaffected.
 */
function withoutDelays(replaced: Partial<EtcdClient>): Coordination {
  const real: Environment = Reflect.get(etcd, ENVIRONMENT)
  const every: Environment['every'] = (_, beat) => real.every(1, beat)
  const environment = { now: () => real.now(), schedule: real.schedule.bind(real), every }
  const stubs = { ...replaced, [ENVIRONMENT]: environment }
  return withStubs(stubs)
}

/**
 * Creates a coordination instance that loses every second transaction response. The transactions
 * are still applied.
 */
function droppingResponses(): Coordination {
  let count = 0
  return withoutDelays({
    txn: (txn) =>
      etcd
        .txn(txn)
        .then((response) => (count++ % 2 === 0 ? Promise.reject(LOST_RESPONSE) : response)),
  })
}

function queued(count: number) {
  return until(`${count} requests are queued`, async () => {
    const { pairs } = await etcd.range({ prefix: 'a/' }, { sortBy: 'createRevision' })
    return pairs.length === count ? pairs : null
  })
}

/** Acquires the lock and returns a release function. */
function take(): Promise<() => Promise<void>> {
  return new Promise((resolve) => {
    const done: Promise<void> = locks.lock(
      'a',
      () => new Promise<void>((end) => resolve(() => (end(), done))),
    )
  })
}

/** Creates a coordination instance whose `get` and lease `revoke` requests never get a response. */
function unableToRelease(): Coordination {
  const pending = new Promise<never>(() => {})
  return withoutDelays({
    get: (_, options) => setTimeout(1e9, null, options),
    lease: async (ttl) => {
      const lease = await etcd.lease(ttl)
      return { ...lease, revoke: () => lease.revoke().then(() => pending) }
    },
  })
}

function lose({ key, signal }: Grant): Promise<unknown> {
  return Promise.all([once(signal, 'abort'), etcd.delete(key)])
}

describe('lock', () => {
  test('runs concurrent callbacks one at a time with increasing fencing tokens', async () => {
    const { signal } = new AbortController()
    const tokens: number[] = []
    const increment = async ({ token }: Grant): Promise<void> => {
      tokens.push(token)
      await etcd.put('n', String(Number((await etcd.get('n'))?.text ?? 0) + 1))
    }
    using warnings = captureWarnings(/memory leak/)
    await Promise.all(Array.from({ length: 30 }, () => locks.lock('a', { signal }, increment)))
    expect((await etcd.get('n'))?.text).toBe('30')
    expect(tokens).toEqual([...new Set(tokens)].sort((a, b) => a - b))
    expect(getEventListeners(signal, 'abort')).toEqual([])
    expect(warnings.messages).toEqual([])
  })

  test('grants the lock to calls from the same client in FIFO order', async () => {
    const lease = vi.fn<EtcdClient['lease']>(etcd.lease)
    const client = { ...etcd, lease }
    const release = await take()
    const giveUp = new AbortController()
    const order: number[] = []
    const calls = Array.from({ length: 1_000 }, (_, i) =>
      coordination(client, { ttl: 600 })
        .lock('a', i % 250 === 1 ? {} : { signal: giveUp.signal }, () => order.push(i))
        .catch((error: unknown) => error === giveUp.signal.reason || Promise.reject(error)),
    )
    await queued(2)
    expect(await coordination(client).tryLock('a', () => {})).toEqual({ acquired: false })
    expect(lease).toHaveBeenCalledTimes(1)
    giveUp.abort()
    await release()
    await Promise.all(calls)
    expect(order).toEqual([1, 251, 501, 751])
    expect(lease).toHaveBeenCalledTimes(4)
  })

  test('a client keeps its queue position when one of its calls is aborted', async () => {
    const release = await take()
    const giveUp = new AbortController()
    const order: string[] = []
    const first = locks.lock('a', { signal: giveUp.signal }, () => order.push('first'))
    const second = locks.lock('a', () => order.push('second'))
    await queued(2)
    const other = withStubs({}).lock('a', () => order.push('other'))
    await queued(3)
    giveUp.abort()
    await expect(first).rejects.toBe(giveUp.signal.reason)
    await Promise.all([release(), second, other])
    expect(order).toEqual(['second', 'other'])
  })

  test('a leader does not publish the value of an earlier, aborted campaign', async () => {
    const release = await take()
    const giveUp = new AbortController()
    let shown: string | undefined
    const first = locks.lead('a', { signal: giveUp.signal, value: 'first' }, () => {})
    const second = locks.lead('a', { value: 'second' }, async () => {
      shown = (await locks.leader('a'))?.value
    })
    await queued(2)
    giveUp.abort()
    await Promise.all([first, release(), second])
    expect(shown).toBe('second')
  })

  test('rejects all queued calls together when the cluster is unavailable', async () => {
    const lease = vi.fn<EtcdClient['lease']>().mockRejectedValue(LOST_RESPONSE)
    const { lock } = withStubs({ lease })
    const calls = Array.from({ length: 100 }, () => lock('a', () => {}).catch((error) => error))
    expect(new Set(await Promise.all(calls))).toEqual(new Set([LOST_RESPONSE]))
    expect(lease).toHaveBeenCalledTimes(2)
    lease.mockImplementation(etcd.lease)
    expect(await lock('a', () => 'held')).toBe('held')
  })

  test('grants a lost lock to the next waiter before the old callback finishes', async () => {
    const outer = locks.lock('a', async (grant) => {
      const inner = locks.lock('a', () => etcd.put('inner', ''))
      await lose(grant)
      await inner
    })
    await expect(outer).rejects.toMatchObject({ code: 'LOCK_LOST' })
    expect(await etcd.get('inner')).not.toBeNull()
  })

  test('releases the lock when the callback throws', async () => {
    await expect(locks.lock('a', () => Promise.reject(new Error('own')))).rejects.toThrow('own')
    expect(await locks.lock('a', () => locks.tryLock('a', () => 1))).toEqual({ acquired: false })
    expect(await locks.lock('ab', () => locks.tryLock('a', () => 1))).toEqual({
      acquired: true,
      result: 1,
    })
  })

  test('a waiter keeps waiting when the waiter ahead of it aborts', async () => {
    const release = await take()
    const giveUp = new AbortController()
    const second = locks.lock('a', { signal: giveUp.signal }, () => {})
    await queued(2)
    const watch = vi.fn<EtcdClient['watch']>(etcd.watch)
    const third = withStubs({ watch }).lock('a', () => 'third')
    await until(
      'the third waiter watches its own key and its predecessor',
      async () => watch.mock.calls[1] ?? null,
    )
    giveUp.abort(new Error('enough'))
    await expect(second).rejects.toThrow('enough')
    const waits = until('the third waiter watches the holder', async () =>
      watch.mock.calls[2] ? 'waits' : null,
    )
    expect(await Promise.race([third, waits])).toBe('waits')
    await release()
    await third
  })

  test('requeues a waiter whose lease is revoked', async () => {
    const release = await take()
    const waiting = locks.lock('a', ({ token }) => token)
    const [, own] = await queued(2)
    await etcd.leases.revoke(own!.lease)
    const [, again] = await queued(2)
    await release()
    expect(await waiting).toBe(again!.createRevision)
  })

  test('a waiter still acquires the lock after the cluster is restored', async () => {
    const release = await take()
    const [holder] = await queued(1)
    const { lock } = withStubs({
      async *watch(keys, options) {
        if (typeof keys === 'string') return yield* etcd.watch(keys, options)
        await release()
        throw new ClientError({ code: Code.ABORTED, message: 'the cluster went back' })
      },
    })
    expect(await lock('a', ({ token }) => token)).toBeGreaterThan(holder!.createRevision)
  })

  test('an aborted call does not hang when the cluster is unresponsive', async () => {
    const { lock } = unableToRelease()
    const release = await take()
    const giveUp = new AbortController()
    const waiting = lock('a', { signal: giveUp.signal }, () => {})
    await queued(2)
    giveUp.abort(new Error('enough'))
    await Promise.all([
      expect(waiting).rejects.toThrow('enough'),
      expect(lock('b', lose)).rejects.toMatchObject({ code: 'LOCK_LOST' }),
    ])
    await release()
  })

  test('detects that the lock was released even if the delete event was compacted', async () => {
    const release = await take()
    let compacted: Promise<unknown> | undefined
    const { lock } = withStubs({
      async *watch(keys, options) {
        await (compacted ??= release().then(async () =>
          etcd.compact((await etcd.put('x', '')).revision),
        ))
        yield* etcd.watch(keys, options)
      },
    })
    expect(await lock('a', () => 'held')).toBe('held')
  })

  test('rejects with LOCK_LOST if the lock key is deleted', async () => {
    await expect(locks.lock('a', lose)).rejects.toMatchObject({ code: 'LOCK_LOST' })
    const { lock } = withStubs({ watch: (_, options) => etcd.watch('other', options) })
    await expect(lock('a', ({ key }) => etcd.delete(key))).rejects.toMatchObject({
      code: 'LOCK_LOST',
    })
    const cause = new Error('refused')
    const failing = lock('a', ({ key }) => etcd.delete(key).then(() => Promise.reject(cause)))
    await expect(failing).rejects.toMatchObject({ code: 'LOCK_LOST', cause })
  })

  test('rejects a write from a paused process whose lock has expired', LONG, async ({ skip }) => {
    skip(process.platform === 'win32', 'Windows has no SIGSTOP')
    const fixture = join(import.meta.dirname, 'paused-holder.fixture.js')
    const holder = startProgram(process.execPath, [...FROM_SOURCES, fixture, server.addresses[0]!])
    await holder.printed('holds')
    await server.advanceTime(700_000)
    await locks.lock('a', () => etcd.put('data', 'new'))
    await until('the holder resumes', async () => (holder.child.kill('SIGCONT') ? null : true))
    expect((await holder.ended).stdout).toBe('holds\naborted: false\nwritten: false\nLOCK_LOST\n')
    expect((await etcd.get('data'))?.text).toBe('new')
  })

  test('rejects invalid arguments', async () => {
    await expect(locks.lock('a/b', () => {})).rejects.toThrow(RangeError)
    await expect(locks.lock('a', {} as never)).rejects.toThrow('callback must be a function')
    await expect(locks.lock('a', { steal: true } as never, () => {})).rejects.toThrow(
      'unknown option steal',
    )
    await expect(locks.schedule('a', { cron: '@daily' } as never, () => {})).rejects.toThrow(
      'runs must be',
    )
    await expect(
      locks.schedule('a', { cron: '@daily', runs: 'at-least-once', maxAttempts: 0 }, () => {}),
    ).rejects.toThrow('maxAttempts must be')
    expect(() => coordination(etcd, { ttl: 0.5 })).toThrow(RangeError)
  })
})

describe('lead', () => {
  test('campaigns again after losing leadership', async () => {
    const leaders: unknown[] = []
    await locks.lead('a', { value: 'me' }, async (grant) => {
      if (leaders.length === 0) await lose(grant)
      leaders.push(await locks.leader('a'))
    })
    expect(leaders).toEqual([null, { value: 'me', token: expect.any(Number) }])
    expect(reported).toEqual([expect.stringContaining('lost leadership')])
  })

  test('retries the campaign after a transient error', async () => {
    const stop = new AbortController()
    const lease = vi.fn<EtcdClient['lease']>(etcd.lease).mockRejectedValueOnce(LOST_RESPONSE)
    await withoutDelays({ lease }).lead('a', { signal: stop.signal }, ({ signal }) => {
      stop.abort()
      return setTimeout(1e9, null, { signal })
    })
    expect(reported).toEqual(['a: the campaign failed and will be retried: lost'])
  })

  test('resolves on abort even if the cluster is unresponsive', async () => {
    const stop = new AbortController()
    await unableToRelease().lead('a', { signal: stop.signal }, () => stop.abort())
    expect(reported).toEqual([])
  })

  test('propagates LOCK_LOST from a lock acquired inside the callback', async () => {
    await expect(locks.lead('a', () => locks.lock('b', lose))).rejects.toThrow('the lock b is lost')
  })

  test('rejects when the client is closed', async () => {
    const client = server.connect()
    await expect(withStubs(client).lead('a', () => client.close())).rejects.toMatchObject({
      code: Code.CANCELLED,
    })
    await server.reset()
  })
})

describe('schedule', () => {
  /** Creates a schedule with overdue runs at 1, 2 and 3 ms after the epoch. */
  async function overdue(runs: ScheduleOptions['runs']): Promise<ScheduleOptions> {
    await etcd.put('a.cursor', `${new Date(0).toISOString()} passed 1`)
    return { runs, missed: 'all', next: (after) => (+after < 3 ? new Date(+after + 1) : null) }
  }

  test.each([
    ['at-least-once', [1, 2, 2, 3]],
    ['at-most-once', [1, 2, 3]],
  ] as const)(
    'applies the %s guarantee when leadership is lost during a run',
    async (runs, expected) => {
      const options = await overdue(runs)
      const ticks: number[] = []
      const start = () =>
        locks.schedule('a', options, (run) => ticks.push(+run.tick) === 2 && lose(run))
      await Promise.all([start(), start(), start()])
      expect(ticks).toEqual(expected)
    },
  )

  const revoke = async (key: string) => etcd.leases.revoke((await etcd.get(key))!.lease)

  test.each<[string, string, (run: ScheduledRun, stop: () => void) => unknown]>([
    ['returns after an abort', 'is marked complete', (_, stop) => stop()],
    ['returns after losing leadership', 'is marked complete', ({ key }) => revoke(key)],
    [
      'makes a fenced write after an abort',
      'is marked complete',
      ({ held }, stop) => (stop(), etcd.txn({ compare: [held] })),
    ],
    [
      'makes a fenced write after losing leadership',
      'is retried',
      ({ key, held }) => revoke(key).then(() => etcd.txn({ compare: [held] })),
    ],
    [
      'uses its token after losing leadership',
      'is retried',
      ({ key, token }) => revoke(key).then(() => token),
    ],
    ['observes an abort and returns', 'is retried', ({ signal }, stop) => (stop(), signal.aborted)],
    [
      'throws after an abort',
      'is retried',
      (_, stop) => (stop(), Promise.reject(new Error('own'))),
    ],
  ])('if the job %s, the run %s', async (_, outcome, first) => {
    const options = await overdue('at-least-once')
    const stop = new AbortController()
    const runs: string[] = []
    const job = (run: ScheduledRun) =>
      runs.push(`${+run.tick}.${run.attempt}`) === 1 && first(run, () => stop.abort())
    await locks.schedule('a', { ...options, signal: stop.signal }, job)
    await locks.schedule('a', options, job)
    expect(runs).toEqual([
      '1.1',
      ...(outcome === 'is marked complete' ? [] : ['1.2']),
      '2.1',
      '3.1',
    ])
  })

  test("a former leader cannot overwrite the new leader's progress", async () => {
    const options = await overdue('at-least-once')
    const runs: string[] = []
    const note = ({ tick, attempt }: ScheduledRun) => runs.push(`${+tick}.${attempt}`)
    await locks.schedule('a', options, async (run) => {
      note(run)
      await revoke(run.key)
      await locks.schedule('a', options, note)
    })
    expect(runs).toEqual(['1.1', '1.2', '2.1', '3.1'])
  })

  test('a former leader can mark its run as complete', async () => {
    const options = await overdue('at-least-once')
    const runs: string[] = []
    let successor: Promise<void> | undefined
    const stop = new AbortController()
    const first = locks.schedule('a', { ...options, signal: stop.signal }, async ({ key }) => {
      await revoke(key)
      successor = locks.schedule('a', options, async (run) => {
        if (runs.push(`${+run.tick}.${run.attempt}`) === 1) await first.then(() => lose(run))
      })
      await until('the successor runs', async () => runs[0] ?? null)
      stop.abort()
    })
    await first
    await successor
    expect(runs).toEqual(['1.2', '2.1', '3.1'])
  })

  test("shutdown does not hang if a run's completion cannot be saved", async () => {
    const stop = new AbortController()
    const { schedule } = withoutDelays({
      txn: (txn, options) =>
        stop.signal.aborted ? setTimeout(1e9, null as never, options) : etcd.txn(txn, options),
    })
    const options = { ...(await overdue('at-least-once')), signal: stop.signal }
    await schedule('a', options, () => stop.abort())
    expect(reported).toEqual([expect.stringContaining('completed, but may be retried')])
  })

  test('gives up on a run after maxAttempts interrupted attempts', async () => {
    const options = { ...(await overdue('at-least-once')), maxAttempts: 3 }
    const runs: string[] = []
    await locks.schedule('a', options, (run) => {
      runs.push(`${+run.tick}.${run.attempt}`)
      return +run.tick === 2 && lose(run)
    })
    expect(runs).toEqual(['1.1', '2.1', '2.2', '2.3', '3.1'])
    expect(reported.at(-1)).toBe(
      `a: the run scheduled for ${new Date(2).toISOString()} was abandoned: it was interrupted at attempt 3, and maxAttempts is 3`,
    )
  })

  /** Runs the job once and returns its scheduled time. */
  async function firstRunTime(cron: string): Promise<number> {
    const stop = new AbortController()
    const options = { cron, runs: 'at-least-once', missed: 'all', signal: stop.signal } as const
    let first = NaN
    await locks.schedule('a', options, ({ tick }) => ((first = +tick), stop.abort()))
    return first
  }

  test('changing the cron expression does not trigger catch-up runs', LONG, async () => {
    await overdue('at-least-once')
    expect(await firstRunTime('@daily')).toBe(86_400_000)
    expect(await firstRunTime('@daily')).toBe(2 * 86_400_000)
    const changedAt = Date.now()
    expect(await firstRunTime('* * * * * *')).toBeGreaterThan(changedAt)
  })

  test('restarts the schedule if the last run time is in the future', LONG, async () => {
    const future = new Date(Date.now() + 86_400_000).toISOString()
    await etcd.put('a.cursor', `${future} passed 1`)
    expect(await firstRunTime('* * * * * *')).toBeLessThanOrEqual(Date.now())
    expect(reported).toEqual([expect.stringContaining(`its cursor is in the future, at ${future}`)])
  })

  test("reschedules when the leader's clock jumps backwards", async () => {
    const stop = new AbortController()
    const { now } = Date
    using clock = vi.spyOn(Date, 'now').mockReturnValue(now() + 86_400_000)
    const next = (after: Date): Date => {
      queueMicrotask(() => clock.mockImplementation(now))
      return new Date(+after + 100)
    }
    const options = { next, runs: 'at-most-once', missed: 'all', signal: stop.signal } as const
    await locks.schedule('a', options, () => stop.abort())
    expect(reported).toEqual([expect.stringContaining('its cursor is in the future')])
  })

  test('leaders and candidates retry while the database is full', async () => {
    const options = await overdue('at-least-once')
    const ticks: number[] = []
    let candidate: Promise<void> | undefined
    const { schedule } = withoutDelays({})
    const leader = schedule('a', options, async ({ tick }) => {
      if (ticks.push(+tick) > 1) return
      await etcd.raw.call('etcdserverpb.Maintenance/Alarm', { action: 1, memberID: 7, alarm: 1 })
      candidate = schedule('a', options, (run) => ticks.push(+run.tick))
    })
    await Promise.race([leader, until('both wait', async () => reported[1] ?? null)])
    await etcd.alarms.disarm({ memberId: 7n, type: 'NOSPACE' })
    await Promise.all([leader, candidate])
    expect(ticks).toEqual([1, 2, 3])
    expect(reported).toEqual(
      Array(2).fill(
        'a: waiting for free space in the database: etcdserver: mvcc: database space exceeded',
      ),
    )
  })

  test('executes each scheduled run once even if responses are lost', async () => {
    await droppingResponses().schedule('a', await overdue('at-most-once'), () =>
      Promise.reject(new Error('own')),
    )
    expect(reported).toEqual(
      [1, 2, 3].map(
        (tick) => `a: the run scheduled for ${new Date(tick).toISOString()} failed: own`,
      ),
    )
  })

  test('a new schedule waits until its first run time', async () => {
    const stop = new AbortController()
    const times = [Date.now() + 100]
    const next = (after: Date): Date => new Date(+after + 100)
    await locks.schedule(
      'a',
      { next, runs: 'at-most-once', missed: 'all', signal: stop.signal },
      ({ tick }) => {
        times.push(+tick, Date.now())
        stop.abort()
      },
    )
    expect(times).toHaveLength(3)
    expect(times).toEqual(times.toSorted((a, b) => a - b))
  })

  test("rejects if the schedule's progress key contains unrelated data", async () => {
    await etcd.put('a.cursor', 'mine')
    await expect(
      locks.schedule('a', { cron: '@daily', runs: 'at-most-once' }, () => {}),
    ).rejects.toThrow('not a schedule cursor')
  })
})
