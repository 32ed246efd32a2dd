/** Tests the slow request log using virtual time. */
import { memoryStorage } from '@coracle/storage-memory'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { etcdMetrics, type EtcdServerOptions } from '../../../src/index.ts'
import { LongSpans } from '../../../src/services/metrics/long-spans.ts'
import { startHarness, text } from '../../support/harness.ts'
import { samplesAt } from '../../support/scrape.ts'
import { stagedTime } from '../../support/staged-time.ts'

async function start(options: Partial<EtcdServerOptions> = {}, environment = stagedTime()) {
  const lines: Record<string, unknown>[] = []
  const warn = (fields: object, msg: string): void =>
    void lines.push(JSON.parse(JSON.stringify({ msg, ...fields })) as Record<string, unknown>)
  const harness = await startHarness({ environment, slowRequests: { warn }, ...options })
  const { node, client } = harness
  await client.call('KV/Put', { key: text('first') })
  /** Advances time in small steps, so that it is not reported as an event-loop stall. */
  const pass = (ms: number): void => {
    for (let passed = 0; passed < ms; passed += 50) environment.advance(50)
  }
  /** Sends puts and runs `meanwhile` before they commit. */
  const putWhile = async (meanwhile: () => void, count = 1): Promise<void> => {
    node.hold()
    const request = { key: text('a'), value: text('secret') }
    const puts = Array.from({ length: count }, () => client.call('KV/Put', request))
    await node.holding(count)
    meanwhile()
    node.release()
    await Promise.all(puts)
  }
  return { ...harness, environment, lines, pass, putWhile }
}

test('logs a warning for a request that takes more than 300 ms', async () => {
  await using member = await start()
  await member.putWhile(() => member.pass(300))
  await member.putWhile(() => member.pass(350))
  expect(member.lines).toEqual([
    {
      msg: 'request took too long',
      method: 'Put',
      remote: expect.stringMatching(/^127\.0\.0\.1:\d+$/),
      subject: { key: 'a', bytes: 6 },
      outcome: 'ok',
      revision: 4,
      ms: { total: 350, cluster: 350, local: 0, stall: 0 },
      elections: 0,
      pending: 0,
    },
  ])
})

test('reports slow log writes and event-loop stalls in the warning', async () => {
  const environment = stagedTime()
  const metrics = etcdMetrics({ environment })
  const hung = { ...memoryStorage(), append: () => new Promise<void>(() => {}) }
  await using member = await start({ metrics }, environment)
  await member.putWhile(() => environment.advance(600))
  await member.putWhile(() => {
    metrics
      .measureStorage(hung)
      .append({} as never)
      ?.catch(() => {})
    member.pass(400)
  })
  expect(member.lines).toMatchObject([
    { ms: { disk: 0, stall: 500 } },
    { ms: { disk: 400, stall: 0 } },
  ])
})

test('logs a warning for a store operation that takes more than 100 ms', async () => {
  await using member = await start()
  let workMs = 150
  member.stateMachine.followWork(() => (member.pass(workMs), () => {}))
  await member.client.call('KV/Put', { key: text('a') })
  workMs = 400
  await member.client.call('KV/Range', { key: text('a'), range_end: text('z') })
  expect(member.lines).toMatchObject([
    { msg: 'apply request took too long', command: 'put', key: 'a', ms: { total: 150 } },
    { msg: 'apply request took too long', command: 'range' },
    { subject: { key: 'a', end: 'z', count: 2 }, ms: { cluster: 0, local: 400 } },
  ])
})

test('limits warnings to ten per ten seconds and logs the suppressed count', async () => {
  await using member = await start()
  const summary = { msg: 'request took too long (not logged)', ms: { longest: 500 } }
  await member.putWhile(() => member.pass(500), 25)
  expect(member.lines).toHaveLength(10)
  member.pass(10_100)
  expect(member.lines.splice(0).slice(10)).toEqual([{ ...summary, suppressed: 15 }])
  await member.putWhile(() => member.pass(500), 11)
  expect((await samplesAt(member.address)).get('coracle_slow_requests_total')).toBe(36)
  await member.server[Symbol.asyncDispose]()
  expect(member.lines.slice(10)).toEqual([{ ...summary, suppressed: 1 }])
})

test('does not log lock waits as slow requests', async () => {
  await using member = await start()
  const { client, stateMachine } = member
  const { key } = await client.call('Lock/Lock', { name: text('door') })
  const { revision } = stateMachine
  const waiting = client.call('Lock/Lock', { name: text('door') })
  await until('it has joined the queue', () => stateMachine.revision > revision)
  member.pass(1_000)
  await client.call('Lock/Unlock', { key: text(key as string) })
  await waiting
  expect(member.lines).toEqual([])
})

test('the longest recent duration is kept when shorter ones follow it', () => {
  const spans = new LongSpans()
  let now = 0
  for (const ms of [900, 5, 300, 1, 2, 1]) {
    spans.begin(now)
    spans.end((now += ms))
  }
  expect([0, 900, 1_205, now].map((since) => spans.findLongestMs(since, now))).toEqual([
    900, 300, 2, 0,
  ])
})
