/**
 * `pnpm --dir apps/kv-server picture` takes console screenshots using real servers with sample data
 * and load. Pass `tables` to skip the cluster screenshot. Compress the results with `pngquant
 * --nofs`.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { setTimeout } from 'node:timers/promises'
import { startEmbedded } from '@coracle/embedded'
import { etcdClient } from '@coracle/etcd-client'
import type { ViewportSize } from 'playwright-core'
import { startCluster } from '../support/members.ts'
import { launchChromium } from '@coracle/tooling-test-support/browser'
import { startLocalConsole } from './local-console.ts'
import { openDesk } from './sample-tables.ts'
import { sendRequests, writeSample } from './sample.ts'

/** How long to generate load, so that the charts have enough data. */
const LOAD_MS = 90_000

await using browser = await launchChromium()
const location = await mkdtemp(join(tmpdir(), 'coracle-picture-'))
await takeTables()
await rm(location, { recursive: true })
if (process.argv[2] !== 'tables') await takeCluster()

async function takeTables(): Promise<void> {
  await using server = await startEmbedded({ location, listenClients: ['127.0.0.1:0'], log() {} })
  await using _ = await openDesk(server.client, 'desk/', 100_000)
  await using local = await startLocalConsole([`--endpoints=${server.addresses[0]}`])
  const size = { width: 1380, height: 727 }
  await take(
    'console-tables',
    `${local.url}#/tables?name=tickets&index=byStatus&values=open`,
    size,
    '.grid',
  )
  await take(
    'console-queues',
    `${local.url}#/queues?name=webhooks&tab=dead`,
    { ...size, height: 742 },
    '.jobs',
  )
}

async function takeCluster(): Promise<void> {
  await using cluster = await startCluster()
  const leader = await cluster.leader()
  await using etcd = etcdClient({ endpoints: leader.address })
  await writeSample(etcd, 0.1)
  const stop = new AbortController()
  const requests = sendRequests(etcd, stop.signal)
  await setTimeout(LOAD_MS / 2)
  const { members } = await etcd.members.list()
  await etcd.moveLeader(members.find(({ name }) => name !== leader.plan.name)!.id)
  await setTimeout(LOAD_MS / 2)

  await take('console', `http://${leader.address}/console`, { width: 1280, height: 920 }, 'canvas')
  stop.abort()
  await requests
}

/** Takes a screenshot once an element matches the selector. */
async function take(
  name: string,
  url: string,
  viewport: ViewportSize,
  selector: string,
): Promise<void> {
  await using page = await browser.newPage({ viewport, deviceScaleFactor: 1.5 })
  await page.goto(url)
  await page.locator(selector).waitFor()
  await page.getByRole('switch').check()
  const path = fileURLToPath(new URL(`../../../docs/server/${name}.png`, import.meta.url))
  await page.screenshot({ path, animations: 'disabled' })
}
