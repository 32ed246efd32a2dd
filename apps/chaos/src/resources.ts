/** Checks that members release resources after clients disconnect and all keys are deleted. */
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import type { Cluster } from './cluster.ts'
import type { Member } from './member.ts'
import { type Report, Violation } from './report.ts'
import { until, WaitTimeout } from './until.ts'

const MIB = 1 << 20

/**
 * How far each resource may exceed its usage on an empty member. The limits do not depend on the
 * length of the run.
 */
const ALLOWANCES = {
  watchers: 0,
  /** Allows for open log segments and idle client connections. */
  descriptors: 24,
  'MiB of state': 8,
  /** Allows for three log segments. */
  'MiB of log': 50,
  /** Allows for JIT code, heap growth and memory retained by the allocator. */
  'MiB of memory': 250,
}

export type Resources = Readonly<Record<keyof typeof ALLOWANCES, number>>

export async function resourcesOf({ urls, plan }: Member): Promise<Resources> {
  const response = await fetch(`${urls.plain}/metrics`, { signal: AbortSignal.timeout(10_000) })
  const metrics = await response.text()
  const gauge = (name: string): number =>
    Number(new RegExp(`^${name} (.*)$`, 'm').exec(metrics)?.[1])
  return {
    watchers: gauge('etcd_debugging_mvcc_watcher_total'),
    descriptors: process.platform === 'linux' ? gauge('process_open_fds') : 0,
    'MiB of state': await mibIn(join(plan.dataDir, 'state')),
    'MiB of log': await mibIn(join(plan.dataDir, 'raft')),
    'MiB of memory': Math.round(gauge('process_resident_memory_bytes') / MIB),
  }
}

/** Deletes all keys and waits for each member's resource usage to return to its baseline. */
export async function expectGivenBack(
  cluster: Cluster,
  levels: ReadonlyMap<Member, Resources>,
  report: Report,
): Promise<void> {
  await until('all keys are deleted', () => cluster.anyClient().delete({ prefix: '' }))
  for (const [member, level] of levels) {
    const now = await until(`${member.name} is back at its level`, async () => {
      await tidy(member)
      const resources = await resourcesOf(member)
      const excess = excessOf(resources, level)
      if (excess.length > 0) throw new Error(excess.join('; '))
      return resources
    }).catch((error: unknown) => {
      throw error instanceof WaitTimeout
        ? new Violation('resources are given back', error.message)
        : error
    })
    for (const [what, amount] of Object.entries(now))
      report.count(`left in all members: ${what}`, amount)
  }
}

/** Describes each resource that exceeds its allowance or could not be measured. */
export function excessOf(now: Resources, level: Resources): readonly string[] {
  return (Object.keys(ALLOWANCES) as (keyof Resources)[])
    .filter((what) => !(now[what] <= level[what] + ALLOWANCES[what]))
    .map((what) => `it has ${now[what]} ${what}, and had ${level[what]}`)
}

/**
 * Reclaims disk space. Log compaction keeps the most recent entries, so this first makes small
 * writes to ensure that no large entries are kept.
 */
async function tidy({ client }: Member): Promise<void> {
  const options = { timeoutMs: 30_000 }
  const puts = await Promise.all(Array.from({ length: 500 }, () => client.put('tidy', '', options)))
  await client.compact(Math.max(...puts.map(({ revision }) => revision)), {
    ...options,
    physical: true,
  })
  await client.defragment(options)
}

async function mibIn(directory: string): Promise<number> {
  const files = await Promise.all(
    (await readdir(directory)).map((name) => stat(join(directory, name))),
  )
  return Math.round(files.reduce((sum, { size }) => sum + size, 0) / MIB)
}
