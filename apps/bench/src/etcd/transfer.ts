/** Measures snapshot transfer to a new member, with the leader nearly idle or under full load. */
import { setTimeout } from 'node:timers/promises'
import { describeExit } from '@coracle/tooling-processes'
import { statusOf } from './leader.ts'
import type { Measured } from './load.ts'
import { writes } from './restarts.ts'
import type { Cluster, Learner } from './servers.ts'

/** A snapshot transfer that is slower than this rate is considered stalled. */
const MIN_MEGABYTES_PER_SECOND = 2
/**
 * The new member is paused periodically to measure baseline throughput. This is the time between
 * pauses.
 */
const SECONDS_PER_PAUSE = 4
/**
 * Status requests need a timeout, because a starting etcd member accepts connections long before it
 * can respond.
 */
const STATUS_TIMEOUT_MS = 1_000

/** The new member is running, but has not caught up in the time allowed. */
export class StalledTransferError extends Error {}

/**
 * Adds a member and returns the number of seconds it takes to replicate the existing data. If the
 * member exits or stalls, rejects with an error that includes its output.
 */
export async function transfer(
  cluster: Cluster,
  megabytes: number,
  meanwhile: (learner: Learner) => Promise<unknown> = () => trickle(cluster),
): Promise<number> {
  const leader = await statusOf(cluster.leader)
  if (leader === null) throw new Error('the leader does not respond')
  await using learner = await cluster.join()
  const describeFailure = (why: string): string =>
    `the new member of ${cluster.name} did not catch up: ${why}\n${learner.process.output}`
  const exited = learner.process.exited.then(
    (exit) => new Error(describeFailure(describeExit(exit))),
  )
  const began = performance.now()
  for (;;) {
    await meanwhile(learner)
    const timeout = setTimeout(STATUS_TIMEOUT_MS, null)
    const status = await Promise.race([exited, statusOf(learner.address), timeout])
    if (status instanceof Error) throw status
    const seconds = (performance.now() - began) / 1_000
    if (status !== null && status.revision >= leader.revision) return seconds
    if (seconds > megabytes / MIN_MEGABYTES_PER_SECOND)
      throw new StalledTransferError(
        describeFailure(`it is at revision ${status?.revision ?? 'unknown'} of ${leader.revision}`),
      )
  }
}

/**
 * Sends occasional writes, because etcd 3.7 does not serve requests after installing a snapshot
 * until the next write.
 */
async function trickle({ leader }: Cluster): Promise<void> {
  await Promise.all([writes(leader), setTimeout(100)])
}

export interface BusyTransfer {
  /** The transfer time, without the pauses. */
  readonly seconds: number
  /** Client throughput as a fraction of the baseline. */
  readonly share: number
}

/**
 * Measures a snapshot transfer under load. The receiver is paused periodically to measure baseline
 * client throughput, which varies over time on a shared machine.
 */
export async function transferUnderLoad(
  cluster: Cluster,
  megabytes: number,
  load: (seconds: number) => Promise<Measured>,
): Promise<BusyTransfer> {
  const [during, paused]: [Measured[], Measured[]] = [[], []]
  const seconds = await transfer(cluster, megabytes, async ({ process }) => {
    process.kill('SIGSTOP')
    paused.push(await load(SECONDS_PER_PAUSE / 2))
    process.kill('SIGCONT')
    during.push(await load(SECONDS_PER_PAUSE))
  })
  const rate = (all: readonly Measured[]): number => sum(all, 'calls') / sum(all, 'seconds')
  return { seconds: seconds - sum(paused, 'seconds'), share: rate(during) / rate(paused) }
}

function sum(all: readonly Measured[], field: keyof Measured): number {
  return all.reduce((total, each) => total + each[field], 0)
}
