/**
 * Measures peak memory during pruning and restores, for 1-day and 90-day archives with one file
 * every five seconds.
 */
import { randomUUID } from 'node:crypto'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate, setTimeout } from 'node:timers/promises'
import { etcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS, parseBackupStatus } from '@coracle/etcd-protocol/internal'
import { Child } from '@coracle/tooling-processes'
import { directoryStorage, s3Storage, type Storage } from './backup-storages.ts'
import { untilSaved, watchUsage } from './backup.ts'
import { CORACLE, startCluster } from './etcd/servers.ts'
import { type Bench, figure, type Row } from './report.ts'

const DAYS = Number(process.env['CORACLE_BENCH_DAYS'] ?? 90)
const DAY_MS = 86_400_000
const INTERVAL_MS = 5_000
const MIB = 1 << 20

export const BACKUP_MEMORY_BENCHES: Readonly<Record<string, Bench>> = {
  'backup-memory-s3': () => compare('S3', s3Storage),
  'backup-memory-directory': () => compare('directory', directoryStorage),
}

async function* compare(kind: string, open: () => Promise<Storage>): AsyncGenerator<Row> {
  const [short, long] = [await measure(open, 1), await measure(open, DAYS)]
  for (const [task, { peakBytes, cpuMs }] of Object.entries(long)) {
    const baseline = short[task]?.peakBytes ?? Number.NaN
    yield {
      what: `backup: peak memory of ${task}, ${DAYS} days, ${kind}`,
      value: peakBytes / MIB,
      unit: 'MiB',
      note: `${figure(cpuMs / 1_000)} s of CPU time; ${figure(peakBytes / baseline)} times the ${figure(baseline / MIB)} MiB for 1 day`,
    }
  }
}

/**
 * The archive initially covers one day more than the retention period, so pruning deletes one day
 * of files.
 */
async function measure(
  open: () => Promise<Storage>,
  days: number,
): Promise<Record<string, Awaited<ReturnType<typeof watchUsage>>>> {
  await using storage = await open()
  await using cluster = await startCluster(CORACLE, 1)
  await using etcd = etcdClient({ endpoints: cluster.leader })
  const backup = (...args: string[]): Child =>
    new Child([...CORACLE.command, 'backup', ...args], { env: storage.env })
  const run = [
    'run',
    `--to=${storage.location}`,
    `--endpoints=${cluster.leader}`,
    `--keep=${days}d`,
  ]
  // Advance the revision first, so that each day of fake backup files can have a lower revision
  // than the real backup.
  for (let day = 0; day <= days; day++) await etcd.put('key', '')
  await using first = backup(...run)
  await untilSaved(etcd, first)
  first.kill('SIGTERM')
  await first.exited
  const status = parseBackupStatus((await etcd.get(BACKUP_KEYS.status))?.text ?? '')
  if (!status?.timeline) throw new Error(first.output)
  const origin = { timeline: status.timeline, time: Date.now() - (days + 1.01) * DAY_MS }
  for (let day = 0; day <= days; day++) {
    storage.pad(listDay(origin, day))
    await setImmediate()
  }

  const lastExpired = listDay(origin, 0).at(-1) ?? ''
  await using agent = backup(...run, '--full-interval=1s')
  const expire = async (): Promise<void> => {
    await untilSaved(etcd, agent)
    await untilSaved(etcd, agent)
    while (storage.has(lastExpired)) await setTimeout(100)
    agent.kill('SIGTERM')
  }
  const [retention] = await Promise.all([watchUsage(agent), expire()])
  const restore = (...flags: string[]): ReturnType<typeof watchUsage> =>
    watchUsage(
      backup(
        'restore',
        `--from=${storage.location}`,
        `--snapshot=${join(tmpdir(), randomUUID())}`,
        ...flags,
      ),
    )
  return {
    retention,
    'restoring the latest state': await restore(),
    'restoring a revision': await restore(`--revision=${status.revision}`),
  }
}

/** The names of one day's full backup and change files. */
function listDay(
  origin: { readonly timeline: string; readonly time: number },
  day: number,
): string[] {
  const revision = String(day + 1).padStart(16, '0')
  return Array.from({ length: DAY_MS / INTERVAL_MS }, (_, at) => {
    const time = new Date(origin.time + day * DAY_MS + at * INTERVAL_MS).toISOString()
    const suffix = at === 0 ? '.full' : `-after-${revision}.changes`
    return `${origin.timeline}/${revision}-${time.replaceAll(/[-:.]/g, '')}${suffix}`
  })
}
