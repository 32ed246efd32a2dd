/**
 * `pnpm --dir apps/kv-server bench:console [statistics] [start] [page]` runs the benchmarks quoted
 * in the console documentation.
 */
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { concurrently } from '@coracle/tooling-test-support'
import type { Page } from 'playwright-core'
import { startCluster, type TestCluster, type TestMember } from '../support/members.ts'
import { launchChromium } from '@coracle/tooling-test-support/browser'
import { profileOf, shareOfStatistics } from './profile.ts'

const VALUE = Buffer.alloc(100)
const PROFILED_REQUESTS = 300_000
const PARTS = new Map([
  ['statistics', measureStatistics],
  ['start', measureStart],
  ['page', measurePage],
])

for (const name of process.argv.length > 2 ? process.argv.slice(2) : PARTS.keys()) {
  const measure = PARTS.get(name)
  if (measure === undefined) throw new Error(`${name} is none of ${[...PARTS.keys()].join(', ')}`)
  await measure()
}

/**
 * Measures the CPU cost of collecting request statistics. A profiler is used because the cost is
 * too small to measure by comparing benchmark runs.
 */
async function measureStatistics(): Promise<void> {
  const requests = {
    puts: (etcd: EtcdClient, key: string) => etcd.put(key, VALUE),
    transactions: (etcd: EtcdClient, key: string) =>
      etcd.txn({ compare: [{ key, is: '>', version: -1 }], success: [{ put: key, value: VALUE }] }),
  }
  for (const [name, send] of Object.entries(requests)) {
    const profile = await profileOf((etcd) =>
      concurrently(PROFILED_REQUESTS, 500, (i) => send(etcd, `/app/${i % 50}/${i % 500}`)),
    )
    console.log(
      `statistics, % of the main thread's work on ${name}: ${(100 * shareOfStatistics(profile)).toFixed(2)}`,
    )
  }
}

function startMember(hasConsole: boolean): Promise<TestCluster> {
  return startCluster({ size: 1, flags: [`--enable-console=${hasConsole}`] })
}

async function measureStart(): Promise<void> {
  const starts: number[][] = [[], []]
  for (let round = 0; round < 10; round++) {
    await using cluster = await startMember(round % 2 === 0)
    starts[round % 2]!.push(1_000 * (await cpuSecondsOf(cluster.members[0]!)))
  }
  report('CPU of a start with the console, ms', starts[0]!)
  report('and without, ms', starts[1]!)
}

async function cpuSecondsOf({ address }: TestMember): Promise<number> {
  const metrics = await (await fetch(`http://${address}/metrics`)).text()
  return Number(/^process_cpu_seconds_total (.*)/m.exec(metrics)?.[1])
}

async function measurePage(): Promise<void> {
  await using cluster = await startCluster({ size: 1 })
  const { address } = cluster.members[0]!
  await using etcd = etcdClient({ endpoints: address })
  await write(etcd, 1_000_000)
  report('usage of a million keys, ms', [
    await timed(() => etcd.raw.call('coracle.Inspection/Usage')),
  ])
  await using browser = await launchChromium()
  const page = await browser.newPage()
  await page.goto(`http://${address}/console/#/keys`)
  await page.getByTitle('/99/').waitFor()
  await page.waitForTimeout(2_000)
  const steps = []
  for (let i = 10; i < 15; i++)
    for (const prefix of [`/${i}/`, `/${i}/7/`]) steps.push(await expand(page, prefix))
  report('a step in the tree, ms', steps)
  await page.goto(`http://${address}/console/#/keys`)
  await page.evaluate(
    'frames = []; requestAnimationFrame(function next(at) { frames.push(at); requestAnimationFrame(next) })',
  )
  report('changes a second', [300_000 / ((await timed(() => write(etcd, 300_000))) / 1_000)])
  report(
    'a frame meanwhile, ms',
    await page.evaluate<number[]>('frames.slice(1).map((at, i) => at - frames[i])'),
  )
}

/** Writes a three-level key tree with a fan-out of 100. */
function write(etcd: EtcdClient, keys: number): Promise<void> {
  return concurrently(keys / 100, 4, (i) =>
    etcd.txn({
      success: Array.from({ length: 100 }, (_, leaf) => ({
        put: `/${i % 100}/${Math.floor(i / 100)}/${leaf}`,
        value: VALUE,
      })),
    }),
  )
}

/** Measures the time from a click until the children are rendered. */
function expand(page: Page, prefix: string): Promise<number> {
  return page.evaluate(`(async () => {
    const row = document.querySelector('[title="${prefix}"]')
    const start = performance.now()
    row.click()
    while (!row.parentElement.querySelector(':scope > .branch a')) await new Promise(requestAnimationFrame)
    return performance.now() - start
  })()`)
}

async function timed(work: () => Promise<unknown>): Promise<number> {
  const start = performance.now()
  await work()
  return performance.now() - start
}

function report(what: string, values: readonly number[]): void {
  const sorted = values.toSorted((a, b) => a - b).map((value) => value.toFixed(1))
  console.log(`${what}: ${sorted[sorted.length >> 1]} (${sorted[0]} to ${sorted.at(-1)})`)
}
