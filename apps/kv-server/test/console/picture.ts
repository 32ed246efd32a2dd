/** `pnpm picture` writes the README's picture of the console: a real cluster under made-up load. */
import { fileURLToPath } from 'node:url'
import { setTimeout } from 'node:timers/promises'
import { etcdClient } from '@coracle/etcd-client'
import { startCluster } from '../members.ts'
import { launchChromium } from '@coracle/tooling-browser'
import { sendRequests, writeSample } from './sample.ts'

/** Enough for a chart. */
const LOAD_MS = 90_000

await using cluster = await startCluster()
await using browser = await launchChromium()
const leader = await cluster.leader()
await using etcd = etcdClient({ endpoints: leader.address })
await writeSample(etcd, 0.1)
const stop = new AbortController()
const requests = sendRequests(etcd, stop.signal)
await setTimeout(LOAD_MS / 2)
const { members } = await etcd.members.list()
await etcd.moveLeader(members.find(({ name }) => name !== leader.plan.name)!.id)
await setTimeout(LOAD_MS / 2)

const page = await browser.newPage({
  viewport: { width: 1280, height: 920 },
  deviceScaleFactor: 1.5,
})
await page.goto(`http://${leader.address}/console`)
await page.locator('canvas').waitFor()
await page.getByRole('switch').check()
await page.screenshot({
  path: fileURLToPath(new URL('../../../docs/operate/console.png', import.meta.url)),
  animations: 'disabled',
})
stop.abort()
await requests
