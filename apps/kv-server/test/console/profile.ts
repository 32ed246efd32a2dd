/** Measures the CPU overhead of statistics collection with the V8 sampling profiler. */
import { readFileSync } from 'node:fs'
import { mkdtemp, readdir, readFile, rm } from 'node:fs/promises'
import type { Profiler } from 'node:inspector'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { startCluster } from '../support/members.ts'

/**
 * Functions that wrap a request handler to collect statistics. Only their self time counts as
 * overhead.
 */
const WRAPPERS = new Set(['recorded', '#timed'])

/** Profiles a member under load, from startup to shutdown. */
export async function profileOf(
  load: (etcd: EtcdClient) => Promise<void>,
): Promise<Profiler.Profile> {
  const directory = await mkdtemp(join(tmpdir(), 'coracle-profile-'))
  const through = ['sh', '-c', `exec "$0" --cpu-prof --cpu-prof-dir='${directory}' "$@"`]
  try {
    await using cluster = await startCluster({ size: 1, options: () => ({ through }) })
    const { address, process: member } = cluster.members[0]!
    await using etcd = etcdClient({ endpoints: address, timeoutMs: 60_000 })
    await load(etcd)
    member.kill('SIGTERM')
    await member.exited
    // Find the main thread's profile. File names end with the thread ID (0) and a sequence number.
    const name = (await readdir(directory)).find((each) => /\.0\.\d+\.cpuprofile$/.test(each))
    return JSON.parse(await readFile(join(directory, name!), 'utf8')) as Profiler.Profile
  } finally {
    await rm(directory, { recursive: true })
  }
}

/** Returns the fraction of non-idle samples spent on statistics, excluding garbage collection. */
export function shareOfStatistics({ nodes }: Profiler.Profile): number {
  const byId = new Map(nodes.map((node) => [node.id, node]))
  const hits = (node: Profiler.ProfileNode, isWithin: boolean): number => {
    const isOwn = isWithin || sourceOf(node).includes('/etcd-api/src/services/inspection/')
    const ownsChildren = isOwn && !WRAPPERS.has(node.callFrame.functionName)
    return (node.children ?? []).reduce(
      (sum, id) => sum + hits(byId.get(id)!, ownsChildren),
      isOwn ? (node.hitCount ?? 0) : 0,
    )
  }
  const busy = nodes.filter(({ callFrame }) => callFrame.functionName !== '(idle)')
  return hits(nodes[0]!, false) / busy.reduce((sum, { hitCount = 0 }) => sum + hitCount, 0)
}

const bundles = new Map<string, readonly string[]>()

/**
 * Finds the source file of a profiled function, using the path comments that the bundler inserts.
 */
function sourceOf({ callFrame: { url, lineNumber } }: Profiler.ProfileNode): string {
  if (!url.startsWith('file:')) return ''
  const lines = bundles.get(url) ?? readFileSync(new URL(url), 'utf8').split('\n')
  bundles.set(url, lines)
  return lines.slice(0, lineNumber).findLast((line) => /^\/\/ \S+\.[jt]s$/.test(line)) ?? ''
}
