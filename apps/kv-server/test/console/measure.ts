/** `pnpm bench:console` prints the figures of the console's manual. */
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import type { Page } from 'playwright-core'
import { concurrently, startCluster, type TestMember } from '../members.ts'
import { launchChromium } from '@coracle/tooling-browser'

const VALUE = Buffer.alloc(100)

await measureStatistics()
await measurePage()

/** Two members at the same time, so that both meet the same disturbances. */
async function measureStatistics(): Promise<void> {
  await using on = await startCluster({ size: 1 })
  await using off = await startCluster({ size: 1, flags: ['--enable-console=false'] })
  const members = [on.members[0]!, off.members[0]!]
  const rounds = []
  for (let round = 0; round < 90; round++) {
    // They take turns in going first.
    const inTurn = <Each>(pair: Each[]): Each[] => (round % 2 === 0 ? pair : pair.toReversed())
    rounds.push(inTurn(await Promise.all(inTurn(members).map(microsPerPut))))
  }
  const warm = rounds.slice(10)
  report(
    'CPU of a put without statistics, µs',
    warm.map(([, without]) => without!),
  )
  const costs = warm.map(([own, without]) => 100 * Math.log(own! / without!))
  const mean = costs.reduce((a, b) => a + b) / costs.length
  const standardError = Math.hypot(...costs.map((cost) => cost - mean)) / costs.length
  console.log(`cost of statistics, %: ${mean.toFixed(1)} ± ${standardError.toFixed(1)}`)
  const starts: number[][] = [[], []]
  for (let round = 0; round < 10; round++) {
    await using cluster = await startCluster({
      size: 1,
      flags: [`--enable-console=${round % 2 === 0}`],
    })
    starts[round % 2]!.push(1_000 * (await cpuSecondsOf(cluster.members[0]!)))
  }
  report('CPU of a start with the console, ms', starts[0]!)
  report('and without, ms', starts[1]!)
}

async function microsPerPut(member: TestMember): Promise<number> {
  const puts = 5_000
  await using etcd = etcdClient({ endpoints: member.address })
  const before = await cpuSecondsOf(member)
  await concurrently(puts, 500, (i) => etcd.put(`/app/${i % 50}/${i}`, VALUE))
  return (1e6 * ((await cpuSecondsOf(member)) - before)) / puts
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

/** Three levels of a hundred children each. */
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

/** From the click to the frame with the children. */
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
