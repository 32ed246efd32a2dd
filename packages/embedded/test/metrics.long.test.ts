import { expect, test } from 'vitest'
import { startEmbedded } from '../src/index.ts'
import { MetricsPage } from '../src/metrics.ts'
import { newDirectory, QUIET } from './support.ts'

const countOf = (name: string) => (): string => `# TYPE count gauge\ncount{name="${name}"} 1\n`

test('/metrics combines server, cluster and custom metrics without duplicate metadata', async () => {
  await using server = await startEmbedded({
    ...QUIET,
    location: await newDirectory(),
    listenClients: ['127.0.0.1:0'],
  })
  server.addMetrics(countOf('a'))
  const remove = server.addMetrics(countOf('b'))
  const served = await (await fetch(`http://${server.addresses[0]}/metrics`)).text()
  expect(served).toMatch(/^etcd_server_has_leader 1$.*^coracle_cluster_ready 1$/ms)
  expect(served).toMatch(/\n# TYPE count gauge\ncount{name="a"} 1\ncount{name="b"} 1\n$/)
  remove()
  expect(await server.metrics()).toMatch(/^etcd_server_has_leader 1$.*count{name="a"} 1\n$/ms)
})

test('groups samples by metric and drops duplicates of server metrics', async () => {
  await using server = await startEmbedded({ ...QUIET, location: await newDirectory() })
  const cpu = 'process_cpu_seconds_total'
  const others = `# HELP ${cpu} As prom-client has it.\n# TYPE ${cpu} counter\n${cpu} -1\n`
  for (const name of ['a', 'b']) server.addMetrics(() => countOf(name)() + others)
  server.addMetrics(() => '# TYPE last gauge\nlast 1')
  server.addMetrics(countOf('c'))
  const text = await server.metrics()
  expect(text).toContain('count{name="a"} 1\ncount{name="b"} 1\ncount{name="c"} 1\n# TYPE last')
  expect(text.match(new RegExp(cpu, 'g'))).toHaveLength(3)
  expect(text).not.toContain(`${cpu} -1`)
})

test('logs a failing metrics source and still collects the other sources', async () => {
  const types: string[] = []
  await using server = await startEmbedded({
    location: await newDirectory(),
    log: ({ type }) => types.push(type),
  })
  server.addMetrics(() => Promise.reject(new Error('broken')))
  server.addMetrics(() => ({}) as never)
  server.addMetrics(countOf('a'))
  expect(await server.metrics()).toContain('count{name="a"} 1')
  expect(types.filter((type) => type === 'metrics-failed')).toHaveLength(2)
  expect(() => server.addMetrics(7 as never)).toThrow('source must be a function')
})

test('skips a metrics source that times out, without leaking a timer', async () => {
  const timers = new Set<() => void>()
  const messages: string[] = []
  const page = new MetricsPage(({ message }) => messages.push(message), {
    every(_, beat) {
      timers.add(beat)
      return () => timers.delete(beat)
    },
  })
  page.add(() => new Promise(() => {}))
  page.add(countOf('a'))
  const text = page.format()
  await expect.poll(() => timers.size).toBe(1)
  for (const beat of timers) beat()
  expect(await text).toContain('count{name="a"} 1')
  expect(messages).toEqual([expect.stringContaining('has not answered in 5000 ms')])
  expect(timers.size).toBe(0)
})
