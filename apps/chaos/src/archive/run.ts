/** Backs up a cluster under load and fault injection, then verifies the archive. */
import { isDeepStrictEqual } from 'node:util'
import { listBackups, type MomentOptions, type SourceOptions, verifyBackups } from '@coracle/backup'
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import type { KeyValue } from '@coracle/kv-state-machine'
import { type Bucket, type Product, startCluster } from '@coracle/tooling-processes'
import { randomFrom } from '../random.ts'
import { Violation } from '../report.ts'
import { until } from '../until.ts'
import { injectFaults, Runners } from './faults.ts'
import { digest, runLoad, type Samples, untilSaved } from './load.ts'
import { listPairs, restore, startRestored } from './restore.ts'

interface Options {
  readonly seconds: number
  readonly restores: number
  readonly seed: number
}

/** Returns a summary, or rejects with a `Violation` if a check fails. */
export async function runBackup(
  product: Product,
  bucket: Bucket,
  options: Options,
): Promise<string> {
  await using cluster = await startCluster(product, { prefix: 'coracle-backup-' })
  const { members, directory } = cluster
  const endpoints = members.map(({ url }) => url)
  await using client = etcdClient({ endpoints, timeoutMs: 3_000 })
  const source = { from: `${bucket.address}/${product.name}`, env: bucket.variables }
  const timing = ['--interval=500ms', `--full-interval=${Math.ceil(options.seconds / 4)}s`]
  await using runners = new Runners(
    [`--to=${source.from}`, `--endpoints=${endpoints.join()}`, ...timing],
    bucket,
  )
  try {
    await untilSaved(client)
    const [random, end] = [randomFrom(options.seed), AbortSignal.timeout(options.seconds * 1_000)]
    const [samples, faults] = await Promise.all([
      runLoad(client, randomFrom(options.seed), end),
      injectFaults({ members, client, runners, bucket }, random, end),
    ])
    const last = await untilSaved(client)
    await untilLatestIsEqual(client, source)
    await runners[Symbol.asyncDispose]()
    const { isRestorable, summary } = await checkArchive(source, runners.log)
    const chosen = random
      .shuffled([...samples.keys()].filter(isRestorable))
      .slice(0, options.restores)
    if (chosen.length === 0) throw new Violation('the archive has the samples', 'it has none')
    for (const revision of chosen) await checkRevision({ ...source, revision }, samples)
    await checkWithCommands({ product, directory, source }, chosen[0] as number, samples)
    return `${chosen.length} restores equal the cluster; ${last} revisions, ${summary}; ${faults}`
  } catch (error) {
    console.log(`the end of the runners' logs:\n${runners.log.slice(-40).join('\n')}`)
    throw error
  }
}

/**
 * Checks that the latest backup has the cluster's users, roles and leases. These cannot be read at
 * a past revision, so the cluster must be idle.
 */
function untilLatestIsEqual(client: EtcdClient, source: SourceOptions): Promise<boolean> {
  return until('the latest state has the leases, users and roles of the cluster', async () => {
    const state = await restore(source)
    const leases = await Promise.all(
      (await client.leases.list()).map((id) => client.leases.get(id)),
    )
    // Ignore short leases, which the agent may miss between polls. They expire soon after a restore
    // anyway.
    const lasting = (all: readonly ({ id: bigint; ttl: number } | null)[]): string[] =>
      all
        .flatMap((lease) => (lease !== null && lease.ttl > 60 ? `${lease.id} ${lease.ttl}` : []))
        .sort()
    return isDeepStrictEqual(
      [lasting(state.leases()), state.auth.userNames(), state.auth.roleNames()],
      [lasting(leases), await client.users.list(), await client.roles.list()],
    )
  })
}

async function checkArchive(
  source: SourceOptions,
  log: readonly string[],
): Promise<{ readonly isRestorable: (revision: number) => boolean; readonly summary: string }> {
  const { timelines, problems } = await verifyBackups(source)
  const [timeline, other] = timelines
  if (timeline === undefined || other !== undefined || problems.length > 0)
    throw new Violation(
      'the archive is one whole timeline',
      JSON.stringify({ timelines, problems }),
    )
  const { spans, files, fullBackups } = timeline
  const gaps = log.filter((line) => line.includes('cannot be restored')).length
  if (
    spans.length > gaps + 1 ||
    (await listBackups(source)).timelines[0]?.spans.length !== spans.length
  )
    throw new Violation('every gap is reported', JSON.stringify(spans))
  return {
    isRestorable: (revision) =>
      spans.some(({ first, last }) => first.revision <= revision && revision <= last.revision),
    summary: `${files} files, ${fullBackups} full backups, ${spans.length - 1} gaps`,
  }
}

async function checkRevision(
  options: MomentOptions & { revision: number },
  samples: Samples,
): Promise<void> {
  const state = await restore(options)
  const pairs = listPairs(state)
  checkPairs(pairs, options.revision, samples)
  if (
    state.revision !== options.revision ||
    pairs.some(({ lease }) => lease !== 0n && state.lease(lease) === null)
  )
    throw new Violation(
      'a restore has its revision, and the leases of its keys',
      `revision ${options.revision}`,
    )
}

async function checkWithCommands(
  target: Parameters<typeof startRestored>[0],
  revision: number,
  samples: Samples,
): Promise<void> {
  await using member = await startRestored(target, [`--revision=${revision}`, '--bump-revision=0'])
  await using client = etcdClient({ endpoints: member.url })
  checkPairs((await client.range({ prefix: '' }, { revision })).pairs, revision, samples)
}

function checkPairs(pairs: readonly KeyValue[], revision: number, samples: Samples): void {
  if (digest(pairs) !== samples.get(revision))
    throw new Violation('a restore equals what the cluster held', `revision ${revision} differs`)
}
