/**
 * Repeatedly corrupts the archive and checks that the backup agents detect and repair the
 * corruption.
 */
import { mkdtemp } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { type BackupError, type SourceOptions, verifyBackups } from '@coracle/backup'
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS, type BackupStatus, parseBackupStatus } from '@coracle/etcd-protocol/internal'
import { type Bucket, type Product, startCluster } from '@coracle/tooling-processes'
import { type Random, randomFrom } from '../random.ts'
import { Violation } from '../report.ts'
import { until } from '../until.ts'
import { Runners } from './faults.ts'
import { untilSaved } from './load.ts'
import { restore, startRestored } from './restore.ts'
import { checkUpToDate, INTERVAL_MS } from './up-to-date.ts'

interface Context {
  readonly product: Product
  readonly directory: string
  readonly client: EtcdClient
  readonly runners: Runners
  readonly bucket: Bucket
  readonly prefix: string
  readonly source: SourceOptions
  readonly random: Random
}

/** Paths of the files needed to restore the latest state. */
interface Chain {
  readonly full: string
  readonly changes: readonly string[]
}

const FAULTS: Readonly<Record<string, (context: Context, chain: Chain) => Promise<void>>> = {
  'emptied archive': ({ bucket, prefix }) => bucket.files.remove(prefix),
  'deleted full backup': ({ bucket }, { full }) => bucket.files.remove(full),
  'truncated full backup': ({ bucket }, { full }) => bucket.files.truncate(full),
  'deleted change file': ({ bucket, random }, { changes }) =>
    bucket.files.remove(random.pick(changes)),
  'truncated change file': ({ bucket, random }, { changes }) =>
    bucket.files.truncate(random.pick(changes)),
  'damage during failover': async ({ bucket, random, runners }, { full, changes }) => {
    await runners.kill()
    await bucket.files[random.pick(['remove', 'truncate'] as const)](
      random.pick([full, ...changes.slice(-2)]),
    )
  },
  'slow upload': slowDownFullBackup,
  'second cluster': runSecondCluster,
}

/** Returns a summary, or rejects with a `Violation` if a check fails. */
export async function runDamage(
  product: Product,
  bucket: Bucket,
  { rounds, seed }: { readonly rounds: number; readonly seed: number },
): Promise<string> {
  await using cluster = await startCluster(product, { prefix: 'coracle-backup-' })
  const endpoints = cluster.members.map(({ url }) => url).join()
  await using client = etcdClient({ endpoints })
  const prefix = `${product.name}-damaged`
  const source = { from: `${bucket.address}/${prefix}`, env: bucket.variables }
  // Schedule no periodic full backups during the run, because they would mask undetected
  // corruption.
  await using runners = new Runners(agentFlags(source, endpoints), bucket)
  const [random, { directory }] = [randomFrom(seed), cluster]
  const context = { product, directory, client, runners, bucket, prefix, source, random }
  const faults = Array.from({ length: rounds }, () => random.shuffled(Object.entries(FAULTS)))
  let late = 0
  await untilSaved(client)
  for (const [name, inject] of faults.flat().slice(0, rounds)) {
    try {
      await inject(context, await extendChain(context))
      // Sometimes skip the writes, because an idle agent must also detect corruption.
      if (random.next() < 0.5) await write(context)
      if (await checkUpToDate(client, source)) late++
    } catch (error) {
      console.log(
        `fault: ${name}; the end of the agents' logs:\n${runners.log.slice(-40).join('\n')}`,
      )
      throw error
    }
  }
  return `${rounds} restores after archive damage equal the cluster; ${late} detections needed the grace period`
}

function agentFlags({ from }: SourceOptions, endpoints: string): string[] {
  return [`--to=${from}`, `--endpoints=${endpoints}`, `--interval=${INTERVAL_MS}ms`]
}

async function write({ client, random }: Pick<Context, 'client' | 'random'>): Promise<void> {
  for (let count = 0; count < 5; count++) {
    const [key, value] = [`keys/${random.between(0, 50)}`, random.next()]
    const success = [value < 0.2 ? { delete: key } : { put: key, value: String(value) }]
    await until('a write succeeds', () => client.txn({ success }))
    await setTimeout(INTERVAL_MS / 2)
  }
}

function extendChain(context: Context): Promise<Chain> {
  return until('change files follow the full backup', async () => {
    await write(context)
    await untilSaved(context.client)
    const { timeline } = await fetchStatus(context.client)
    const files = await context.bucket.files.list(`${context.prefix}/${timeline}`)
    const [full, ...changes] = files.slice(files.findLastIndex((name) => name.endsWith('.full')))
    return full !== undefined && changes.length > 0 && { full, changes }
  })
}

function fetchStatus(client: EtcdClient): Promise<BackupStatus> {
  return until('the cluster has a backup status', async () =>
    parseBackupStatus((await client.get(BACKUP_KEYS.status))?.text ?? ''),
  )
}

/**
 * Delays the upload of a full backup until the cluster has compacted the backup's revision. Checks
 * that later changes are still backed up.
 */
async function slowDownFullBackup(context: Context): Promise<void> {
  const { bucket, client, prefix } = context
  let { revision } = await client.range('last')
  const { fullRevision } = await fetchStatus(client)
  bucket.fault = (request) => (/^PUT .*\.full/.test(request) ? 'very-slow' : null)
  await bucket.files.remove(prefix)
  await until('changes are saved after a slow full backup', async () => {
    const previous = revision
    await write(context)
    await write(context)
    ;({ revision } = await client.range('last'))
    await client.compact(previous)
    const status = await fetchStatus(client)
    return status.fullRevision > fullRevision && status.revision > status.fullRevision
  })
  bucket.fault = () => null
}

/**
 * Starts a second cluster from a backup while the original cluster is idle. The second cluster
 * backs up to the same archive, with a shorter retention period.
 */
async function runSecondCluster(context: Context, { full }: Chain): Promise<void> {
  const { bucket, client, prefix, random, source } = context
  const [timelines, files] = [
    await bucket.files.list(prefix),
    await bucket.files.list(dirname(full)),
  ]
  const directory = await mkdtemp(join(context.directory, 'copy-'))
  await using member = await startRestored({ ...context, directory })
  await using copy = etcdClient({ endpoints: member.url })
  await using runners = new Runners([...agentFlags(source, member.url), '--keep=1s'], bucket)
  const fulls = new Set<number>()
  await until(
    'both clusters report the conflict, and the copy has applied its retention',
    async () => {
      await write({ client: copy, random })
      const both = await Promise.all([fetchStatus(copy), fetchStatus(client)])
      fulls.add(both[0].fullRevision)
      return fulls.size > 3 && both.every(({ problem }) => problem?.includes('two clusters'))
    },
  )
  await runners[Symbol.asyncDispose]()
  const outcome = await restore(source).then(
    () => 'restored',
    ({ code }: BackupError) => code,
  )
  if (outcome !== 'AMBIGUOUS') throw new Violation('a shared archive requires a choice', outcome)
  const { problems } = await verifyBackups(source)
  if (!problems.some((problem) => problem.includes('clusters')))
    throw new Violation('verify reports a shared archive', JSON.stringify(problems))
  const remaining = await bucket.files.list(dirname(full))
  const lost = files.filter((name) => !remaining.includes(name))
  if (lost.length > 0) throw new Violation("no cluster deletes another's files", lost.join())
  for (const path of await bucket.files.list(prefix))
    if (!timelines.includes(path)) await bucket.files.remove(path)
}
