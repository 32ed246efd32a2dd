/** Tests retries, timeouts and late ticks in virtual time. */
import { VirtualCluster, VirtualLink } from '@coracle/test-fixtures/tables'
import { until, virtualWorld } from '@coracle/test-clock'
import { expect, onTestFinished, test } from 'vitest'
import { coordination, type ScheduledRun, type ScheduleOptions } from '../src/index.ts'

const HOUR_MS = 3_600_000
const NEVER = new Promise<void>(() => {})
const sleep = (ms: number): Promise<void> => virtualWorld().clock.sleep(ms)
const fail = (): Promise<never> => Promise.reject(new Error('no data'))

type Options = Partial<
  Pick<ScheduleOptions, 'runs' | 'missed' | 'retry' | 'maxAttempts' | 'timeoutMs' | 'signal'>
>

/**
 * Starts a cluster. A schedule has a tick every `periodMs` since the epoch, and `runs` records each
 * run as `TICK.ATTEMPT`, where TICK counts from 1.
 */
async function start(periodMs: number) {
  const world = virtualWorld()
  const cluster = await VirtualCluster.start(world)
  const link = new VirtualLink(world, cluster, 1)
  link.skewMs = -Math.floor(world.clock.now)
  const stop = new AbortController()
  const runs: string[] = []
  const reported: string[] = []
  const etcd = { ...link.client }
  const { schedule } = coordination(etcd, { onError: ({ message }) => reported.push(message) })
  const next = (after: Date): Date => new Date((Math.floor(+after / periodMs) + 1) * periodMs)
  const running: Promise<void>[] = []
  const run = (options: Options, job: (run: ScheduledRun) => unknown = () => {}): void => {
    const all = { runs: 'at-least-once', next, signal: stop.signal, ...options } as const
    running.push(
      schedule(
        'a',
        all,
        (each) => (runs.push(`${+each.tick / periodMs}.${each.attempt}`), job(each)),
      ),
    )
  }
  onTestFinished(async () => {
    stop.abort()
    await Promise.all(running)
    await cluster.stop()
  })
  return { link, etcd, schedule, stop, running, run, runs, reported }
}

test('with retry: false, the error says that the tick was dropped and names the option', async () => {
  const { run, runs, reported } = await start(1_000)
  run({ retry: false }, fail)
  await sleep(2_500)
  expect(runs).toEqual(['1.1', '2.1'])
  expect(reported[0]).toBe(
    'a: the run scheduled for 1970-01-01T00:00:01.000Z failed, and its tick was dropped (retry is false): no data',
  )
})

test('retry backs off exponentially, and drops the tick after maxAttempts', async () => {
  const { run, runs, reported } = await start(1_000)
  const seconds: number[] = []
  run({ maxAttempts: 4, missed: 'all' }, ({ tick }) => {
    if (+tick > 1_000) return null
    seconds.push(virtualWorld().clock.now / 1_000)
    return fail()
  })
  await until('the second tick runs', () => runs.includes('2.1'))
  expect(runs.slice(0, 5)).toEqual(['1.1', '1.2', '1.3', '1.4', '2.1'])
  expect(seconds.map((second) => Math.round(second - seconds[0]!))).toEqual([0, 1, 3, 7])
  expect(reported.map((message) => message.replace(/.* failed/, ''))).toEqual([
    ...[1, 2, 3].map((attempt) => ` at attempt ${attempt}, and will be retried: no data`),
    ', and its tick was dropped (maxAttempts is 4): no data',
  ])
})

test.each([
  ['the next tick is due', HOUR_MS, HOUR_MS],
  ['a day has passed', 100 * HOUR_MS, 24 * HOUR_MS],
])('by default, a run that throws is retried until %s', async (_, periodMs, retriedMs) => {
  const { link, run, runs, reported } = await start(periodMs)
  const isDropped = (): boolean => reported.some((message) => message.includes('was dropped'))
  link.skewMs += periodMs - 5_000
  run({}, ({ tick }) => +tick === periodMs && fail())
  await sleep(100_000)
  link.skewMs += retriedMs - 300_000
  await sleep(100_000)
  expect([runs.length > 7, isDropped()]).toEqual([true, false])
  await sleep(110_000)
  expect(isDropped()).toBe(true)
})

test('an extra attempt does not make a schedule miss the next tick', async () => {
  const { run, runs } = await start(38 * 60_000)
  run({ missed: 'skip' }, ({ tick }) => +tick === 38 * 60_000 && sleep(7 * 60_000).then(fail))
  await sleep(77 * 60_000)
  expect(runs.slice(4)).toEqual(['1.5', '2.1'])
})

test('a shutdown interrupts the backoff, and leaves the run to the next leader', async () => {
  const { etcd, stop, running, run, runs } = await start(1_000)
  run({ retry: true }, fail)
  await sleep(1_500)
  stop.abort()
  await Promise.all(running)
  expect(runs).toEqual(['1.1'])
  expect((await etcd.get('a.cursor'))?.text).toMatch(/^1970-01-01T00:00:01.000Z pending \d+$/)
})

test('shutdowns do not count towards maxAttempts or the backoff', async () => {
  const { running, run, runs, reported } = await start(1_000)
  const options = { retry: true, maxAttempts: 2, missed: 'all' } as const
  for (const _ of [1, 2, 3]) {
    const stop = new AbortController()
    run({ ...options, signal: stop.signal }, ({ signal }) => (stop.abort(), signal.aborted))
    await Promise.all(running)
  }
  expect(reported).toEqual([])
  run(options, ({ tick }) => +tick === 1_000 && fail())
  await sleep(1_900)
  expect(runs.slice(0, 6)).toEqual(['1.1', '1.2', '1.3', '1.4', '1.5', '2.1'])
  expect(reported.at(-1)).toContain('its tick was dropped (maxAttempts is 2)')
})

test.each([true, false])(
  'a shutdown while the start of a run is written does not count (applied: %s)',
  async (isApplied) => {
    const { link, etcd, running, run, runs, reported } = await start(1_000)
    const stop = new AbortController()
    run({ maxAttempts: 1, signal: stop.signal })
    await sleep(500)
    etcd.txn = async (txn, options) => {
      etcd.txn = link.client.txn
      if (isApplied) await etcd.txn(txn, options)
      stop.abort()
      throw stop.signal.reason
    }
    await Promise.all(running)
    run({ maxAttempts: 1 })
    await sleep(500)
    expect({ runs, reported }).toEqual({ runs: ['1.2'], reported: [] })
  },
)

test('an attempt counts if leadership was lost before the shutdown', async () => {
  const { etcd, running, run, reported } = await start(1_000)
  const stop = new AbortController()
  run({ maxAttempts: 1, signal: stop.signal }, async ({ key, signal }) => {
    await etcd.delete(key)
    stop.abort()
    signal.throwIfAborted()
  })
  await Promise.all(running)
  run({ maxAttempts: 1 })
  await sleep(500)
  expect(reported.at(-1)).toContain('was abandoned')
})

test.each(['unresponsive', 'closed'])('a shutdown resolves if the client is %s', async (state) => {
  const { link, running, run, reported } = await start(1_000)
  const stop = new AbortController()
  run({ signal: stop.signal }, async ({ signal }) => {
    stop.abort()
    if (state === 'closed') await link.client.close()
    else link.reach = 'silent'
    signal.throwIfAborted()
  })
  await Promise.all(running)
  expect(reported.join()).toContain('has ended, and the attempt may count towards maxAttempts')
})

test.each<[Options, string[]]>([
  [{ runs: 'at-most-once' }, ['2.1', '3.1']],
  [{ retry: false }, ['2.1', '3.1']],
  [{}, ['1.2', '2.1', '3.1']],
])('with %o, another process takes over after a job throws', async (options, expected) => {
  const { run, runs } = await start(3_000)
  const healthy: string[] = []
  run(options, fail)
  await sleep(500)
  run(options, () => healthy.push(runs.at(-1)!))
  await sleep(9_000)
  expect(healthy).toEqual(expected)
})

test('the backoff also applies if another process retries the run', async () => {
  const { run, runs } = await start(1_000)
  for (const _ of [1, 2, 3]) run({ retry: true }, fail)
  await sleep(5_000)
  expect(runs).toEqual(['1.1', '1.2', '1.3'])
})

test.each([
  [1_000, 10_000],
  [20_000, 20_000],
])(
  'with a tick every %i ms, a run is reported once as overdue after %i ms',
  async (periodMs, ms) => {
    const { run, runs, reported } = await start(periodMs)
    run({}, () => runs.length === 1 && sleep(ms + 15_000))
    await sleep(periodMs + ms - 500)
    expect(reported).toEqual([])
    await sleep(1_000)
    expect(reported).toHaveLength(1)
    await sleep(15_000)
    expect(reported).toEqual([
      expect.stringMatching(/is overdue, and blocks later runs.*timeoutMs/),
    ])
  },
)

test.each<[Options, string]>([
  [{ runs: 'at-most-once' }, '2.1'],
  [{ retry: false }, '2.1'],
  [{}, '1.2'],
])('with %o, a run that times out is aborted and fenced before run %s', async (options, second) => {
  const { etcd, run, runs, reported } = await start(3_000)
  const started: ScheduledRun[] = []
  run({ ...options, timeoutMs: 500 }, (each) => started.push(each) === 1 && NEVER)
  await until('the schedule continues', () => runs.length === 2)
  expect(runs).toEqual(['1.1', second])
  expect(started[0]?.signal.reason).toMatchObject({ name: 'TimeoutError' })
  const fenced = await Promise.all(started.map(({ held }) => etcd.txn({ compare: [held] })))
  expect(fenced.map(({ succeeded }) => succeeded)).toEqual([false, true])
  expect(reported).toEqual([expect.stringContaining('the job timed out after 500 ms')])
})

test('timeoutMs limits how long a hung job delays a shutdown', async () => {
  const { etcd, stop, running, run } = await start(1_000)
  run({ timeoutMs: 500 }, () => (stop.abort(), NEVER))
  await Promise.all(running)
  expect((await etcd.get('a.cursor'))?.text).toContain('pending')
})

test.each([
  ['skip', HOUR_MS, 3.5 * HOUR_MS, []],
  ['skip', HOUR_MS, 1.5 * HOUR_MS, []],
  ['skip', HOUR_MS, HOUR_MS + 5_000, ['1.1']],
  ['latest', HOUR_MS, 3.5 * HOUR_MS, ['3.1']],
  ['latest', HOUR_MS, 1.5 * HOUR_MS, ['1.1']],
  ['latest', 12_000, 30_000, ['3.1']],
  ['all', HOUR_MS, 3.5 * HOUR_MS, ['1.1', '2.1', '3.1']],
] as const)(
  'missed: %s with a tick every %i ms and a clock step of %i ms runs %j',
  async (missed, periodMs, stepMs, expected) => {
    const { link, run, runs } = await start(periodMs)
    run({ missed })
    await sleep(1_000)
    link.skewMs += stepMs
    await sleep(10_000)
    expect(runs).toEqual(expected)
  },
)

test.each([
  ['skip', []],
  ['latest', ['3.1']],
] as const)('missed: %s applies if recording the run takes hours', async (missed, expected) => {
  const { link, etcd, run, runs } = await start(HOUR_MS)
  run({ missed })
  await sleep(1_000)
  link.skewMs += HOUR_MS
  etcd.txn = (txn, options) => {
    etcd.txn = link.client.txn
    link.skewMs += 2.5 * HOUR_MS
    return etcd.txn(txn, options)
  }
  await sleep(10_000)
  expect(runs).toEqual(expected)
})

test('schedule rejects invalid retry and timeoutMs options', async () => {
  const { schedule } = await start(1_000)
  const call = (options: object) =>
    schedule('a', { cron: '@daily', runs: 'at-most-once', ...options }, () => {})
  await expect(call({ retry: true })).rejects.toThrow("retry requires runs: 'at-least-once'")
  await expect(call({ retry: 3 })).rejects.toThrow(TypeError)
  await expect(call({ timeoutMs: 0 })).rejects.toThrow(RangeError)
  await expect(call({ timeoutMs: NaN })).rejects.toThrow(RangeError)
})

test('an onError that throws does not end the schedule before its overdue run', async () => {
  const world = virtualWorld()
  const cluster = await VirtualCluster.start(world)
  onTestFinished(async () => {
    await cluster.stop()
  })
  const onError = (error: Error): never => {
    throw error
  }
  const { schedule } = coordination(new VirtualLink(world, cluster, 1).client, { onError })
  const events: string[] = []
  const job = () => sleep(15_000).then(() => events.push('run ended'))
  schedule('a', { cron: '* * * * * *', runs: 'at-least-once' }, job).catch(() =>
    events.push('rejected'),
  )
  await sleep(20_000)
  expect(events).toEqual(['run ended', 'rejected'])
})
