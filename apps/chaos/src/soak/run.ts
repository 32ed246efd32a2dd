/** Runs the soak test workloads against one product and records its resource usage. */
import { appendFile, mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import type { EtcdClient } from '@coracle/etcd-client'
import { planCluster } from '@coracle/tooling-processes'
import { connect } from './access.ts'
import { certificateRenewal, expectRenewed } from './certificates.ts'
import { type Sample, SAMPLES, SAMPLES_FILE } from './growth.ts'
import {
  downloadSnapshot,
  enableAuthentication,
  expectRecentBackup,
  rotateLeader,
  scrapeMetrics,
  writeEntries,
} from './operations.ts'
import { archiveIn, type Deployment, LOG, PRODUCTS, RETENTION_MS } from './products.ts'
import { retry } from './retry.ts'

interface SoakOptions {
  readonly product: string
  readonly directory: string
  readonly cycles: number
  /** Target duration of the run, which may be exceeded on a slow machine. */
  readonly durationMs: number
  /**
   * If true, most batches exercise only `CHEAP_RESOURCES`. Batches that run maintenance tasks still
   * exercise all resources.
   */
  readonly isLight: boolean
}

interface Run extends SoakOptions, Deployment {
  readonly clients: readonly EtcdClient[]
  readonly renewCertificates: () => void
}

/** Number of concurrent acquire-and-release cycles per resource type. */
const BATCH = 100
const BATCHES_PER_MAINTENANCE = 5

/** Rejects if a process exits or stops making progress. */
export async function soak(options: SoakOptions): Promise<void> {
  const { product, directory } = options
  const deploy = PRODUCTS.get(product)
  if (deploy === undefined) throw new RangeError(`unknown product ${product}`)
  await mkdir(directory)
  const renewCertificates = certificateRenewal(directory)
  renewCertificates()
  const deployment = deploy(directory, (await planCluster(directory)).members)
  const clients = deployment.urls.map((url) => connect(url, directory))
  try {
    await Promise.race([
      drive({ ...options, ...deployment, clients, renewCertificates }),
      ...deployment.processes.map((each) => each.failure()),
    ])
  } finally {
    for (const each of [...clients, ...deployment.processes]) await each[Symbol.asyncDispose]()
  }
}

async function drive(run: Run): Promise<void> {
  const { services, clients, cycles, durationMs } = run
  await Promise.all(services.map((service) => service.done()))
  for (const etcd of clients) await retry('enable authentication', () => enableAuthentication(etcd))
  const startedAt = performance.now()
  let [completed, batches] = [0, 0]
  for (let sample = 1; sample <= SAMPLES; sample++) {
    const target = Math.ceil((cycles * sample) / SAMPLES)
    while (completed < target) {
      const batch = { first: completed, count: Math.min(BATCH, target - completed) }
      completed += batch.count
      const dueAt = startedAt + (durationMs * completed) / cycles
      await setTimeout(Math.max(0, dueAt - performance.now()))
      const hasMaintenance = batches++ % BATCHES_PER_MAINTENANCE === 0
      const isLight = run.isLight && !hasMaintenance
      const work = services.map((service) => service.run({ type: 'cycles', ...batch, isLight }))
      if (hasMaintenance) await maintain(run, work)
      await Promise.all(work)
    }
    await record(run, completed)
    const minutes = ((performance.now() - startedAt) / 60_000).toFixed(1)
    console.log(`${run.product}: sample ${sample}/${SAMPLES}, ${completed} cycles, ${minutes} min`)
  }
}

/** Runs maintenance tasks. Leadership transfer and certificate renewal overlap with `work`. */
async function maintain(run: Run, work: readonly Promise<void>[]): Promise<void> {
  run.renewCertificates()
  await Promise.all([...work, retry('transfer leadership', () => rotateLeader(run.clients))])
  await Promise.all([
    ...run.services.map((service) => service.run({ type: 'backup' })),
    ...run.clients.map((etcd) => retry('download a snapshot', () => downloadSnapshot(etcd))),
    ...run.urls.map((url) => retry('scrape metrics', () => scrapeMetrics(url))),
    ...run.tlsPorts.map((port) =>
      retry('renew a certificate', () => expectRenewed(port, run.directory)),
    ),
  ])
}

async function record({ processes, clients, directory }: Run, cycles: number): Promise<void> {
  await retry('verify the backup', () => expectRecentBackup(archiveIn(directory)))
  // Overwrite the log cache so that it has the same contents in every sample.
  const share = Math.ceil((LOG.snapshotEntries + LOG.keepEntries) / clients.length)
  for (const etcd of clients) await retry('fill the log', () => writeEntries(etcd, share))
  // Wait for lease expiry, token expiry and compaction.
  await setTimeout(1.5 * RETENTION_MS)
  const metrics: Record<string, Record<string, number>> = {}
  for (const each of processes) metrics[each.name] = await each.measure()
  const sample: Sample = { time: new Date().toISOString(), cycles, metrics }
  await appendFile(join(directory, SAMPLES_FILE), `${JSON.stringify(sample)}\n`)
}
