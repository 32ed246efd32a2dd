/** Queue metrics: per-process worker counters and cluster-wide job counts. */
import type { Family } from '@coracle/etcd-protocol/internal'
import { prefixRange } from '../format/keys.ts'
import { countByState, fetchOldest } from '../inspection/jobs.ts'
import type { Reader } from '../inspection/reader.ts'
import type { AttemptCounts } from '../queues/delivery.ts'
import { QueueLayout } from '../queues/jobs.ts'
import { toSamples } from './exposition.ts'

interface QueueState {
  readonly jobs: Readonly<Record<'waiting' | 'running' | 'dead', number>>
  readonly overdueMs: number
}

/**
 * Collects the queue metrics. If the cluster is unavailable, omits the job counts instead of
 * rejecting.
 */
export async function describeQueues(
  openReader: () => Reader,
  attempts: ReadonlyMap<string, AttemptCounts>,
): Promise<Family[]> {
  const queues = await Promise.all(
    Array.from(attempts, async ([queue, counts]) => {
      const state = await fetchState(openReader(), queue).catch(() => null)
      return { queue, counts, state }
    }),
  )
  return [
    {
      name: 'job_attempts_total',
      type: 'counter',
      help: 'Job attempts completed by this process.',
      samples: queues.flatMap(({ queue, counts }) => toSamples({ queue }, 'outcome', counts)),
    },
    {
      name: 'queue_readable',
      type: 'gauge',
      help: 'Whether the queue state could be read from the cluster.',
      samples: queues.map(({ queue, state }) => ({ labels: { queue }, value: state ? 1 : 0 })),
    },
    {
      name: 'queue_jobs',
      type: 'gauge',
      help: 'Jobs by state, across all processes.',
      samples: queues.flatMap(({ queue, state }) =>
        toSamples({ queue }, 'state', state?.jobs ?? {}),
      ),
    },
    {
      name: 'queue_overdue_seconds',
      type: 'gauge',
      help: 'Time since the oldest waiting job became due.',
      samples: queues.flatMap(({ queue, state }) =>
        state ? [{ labels: { queue }, value: state.overdueMs / 1_000 }] : [],
      ),
    },
  ]
}

async function fetchState(reader: Reader, queue: string): Promise<QueueState> {
  const { jobs, claims, dead } = new QueueLayout(reader.layout, queue)
  const count = async (space: string): Promise<number> =>
    (await reader.peek(prefixRange(space))).count
  const [all, claimed, died, oldest] = await Promise.all([
    count(jobs),
    count(claims),
    count(dead),
    fetchOldest(reader, queue),
  ])
  return {
    jobs: countByState(all, claimed, died),
    overdueMs: Math.max(0, reader.date - (oldest?.dueAt ?? Infinity)),
  }
}
