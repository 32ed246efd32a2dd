/** Large writes at the leader, and concurrent linearizable reads at the leader and at a follower. */
import { randomBytes } from 'node:crypto'
import { setTimeout } from 'node:timers/promises'
import { ClientError, type EtcdClient, etcdClient } from '@coracle/etcd-client'
import { median } from '../statistics.ts'
import type { Network, WanCluster } from './cluster.ts'

/** Enough writers to exceed the largest bandwidth-delay product, 2.5 MB. */
const WRITERS = 32
const VALUE_BYTES = 100_000
const WARM_UP_MS = 2_000
const MEASURED_MS = 2_000
const READ_PAUSE_MS = 20

export interface WanResult {
  readonly writtenMbitPerSecond: number
  /** Median read latency, including failed reads. */
  readonly leaderReadMs: number
  readonly followerReadMs: number
  readonly failedReads: number
  readonly failedWrites: number
  readonly elections: number
}

interface Sample {
  readonly startedAt: number
  readonly endedAt: number
  readonly hasFailed: boolean
}

export async function measureLoad(cluster: WanCluster, network: Network): Promise<WanResult> {
  const connect = (at: number): EtcdClient =>
    etcdClient({ endpoints: cluster.addresses[at], retry: false })
  await using writer = connect(0)
  await using leader = connect(0)
  await using follower = connect(1)
  const readTerm = async (): Promise<number> =>
    Math.max((await leader.status()).raftTerm, (await follower.status()).raftTerm)
  await writer.put('read', 'value')
  const term = await readTerm()
  cluster.restrict(network)
  const from = performance.now() + WARM_UP_MS
  const until = from + MEASURED_MS
  const value = randomBytes(VALUE_BYTES)
  const [atLeader, atFollower, ...ofWriters] = await Promise.all([
    repeat(() => leader.get('read'), until, READ_PAUSE_MS),
    repeat(() => follower.get('read'), until, READ_PAUSE_MS),
    ...Array.from({ length: WRITERS }, (_, at) => repeat(() => writer.put(`w${at}`, value), until)),
  ])
  const warm = (samples: readonly Sample[]): readonly Sample[] =>
    samples.filter(({ endedAt }) => endedAt >= from)
  const latencyMs = (samples: readonly Sample[]): number =>
    median(warm(samples).map(({ startedAt, endedAt }) => endedAt - startedAt))
  const writes = ofWriters.flat()
  return {
    writtenMbitPerSecond:
      (countWithin(writes, from, until) * VALUE_BYTES * 8) / MEASURED_MS / 1_000,
    leaderReadMs: latencyMs(atLeader),
    followerReadMs: latencyMs(atFollower),
    failedReads: countFailures([...atLeader, ...atFollower]),
    failedWrites: countFailures(writes),
    elections: (await readTerm()) - term,
  }
}

async function repeat(
  request: () => Promise<unknown>,
  until: number,
  pauseMs = 0,
): Promise<readonly Sample[]> {
  const samples: Sample[] = []
  while (performance.now() < until) {
    const startedAt = performance.now()
    const hasFailed = await request().then(
      () => false,
      (error: unknown) => error instanceof ClientError || Promise.reject(error),
    )
    samples.push({ startedAt, endedAt: performance.now(), hasFailed })
    if (pauseMs > 0) await setTimeout(pauseMs)
  }
  return samples
}

/**
 * Counts the writes in a time interval. A write that is partly inside the interval counts
 * proportionally. Writes complete in batches, so counting only completions would be imprecise.
 */
function countWithin(samples: readonly Sample[], from: number, until: number): number {
  let count = 0
  for (const { startedAt, endedAt, hasFailed } of samples) {
    const overlapMs = Math.min(endedAt, until) - Math.max(startedAt, from)
    if (!hasFailed && overlapMs > 0) count += overlapMs / (endedAt - startedAt)
  }
  return count
}

function countFailures(samples: readonly Sample[]): number {
  return samples.filter(({ hasFailed }) => hasFailed).length
}
