/** A new member receives the state, while the leader is nearly idle or under full load. */
import { setTimeout } from 'node:timers/promises'
import { describeExit } from '@coracle/tooling-processes'
import { statusOf } from './leader.ts'
import type { Measured } from './load.ts'
import { writes } from './restarts.ts'
import type { Cluster, Learner } from './servers.ts'

/** A transfer that is slower than this has stalled. */
const MIN_MEGABYTES_PER_SECOND = 2
/** The receiver is paused after so many seconds. */
const SECONDS_PER_PAUSE = 4
/** etcd accepts connections long before it responds. */
const STATUS_TIMEOUT_MS = 1_000

/**
 * The seconds until a new member has the revision that the leader had when it was added. Rejects with the
 * output of that member if it exits or stalls.
 */
export async function transfer(
  cluster: Cluster,
  megabytes: number,
  meanwhile: (learner: Learner) => Promise<unknown> = () => trickle(cluster),
): Promise<number> {
  const leader = await statusOf(cluster.leader)
  if (leader === null) throw new Error('the leader does not respond')
  await using learner = await cluster.join()
  const failure = (why: string): Error =>
    new Error(
      `the new member of ${cluster.name} did not catch up: ${why}\n${learner.process.output}`,
    )
  const exited = learner.process.exited.then((exit) => failure(describeExit(exit)))
  const began = performance.now()
  for (;;) {
    await meanwhile(learner)
    const timeout = setTimeout(STATUS_TIMEOUT_MS, null)
    const status = await Promise.race([exited, statusOf(learner.address), timeout])
    if (status instanceof Error) throw status
    const seconds = (performance.now() - began) / 1_000
    if (status !== null && status.revision >= leader.revision) return seconds
    if (seconds > megabytes / MIN_MEGABYTES_PER_SECOND)
      throw failure(`it is at revision ${status?.revision ?? 'unknown'} of ${leader.revision}`)
  }
}

/** A member of etcd 3.7 that has received a snapshot serves only after the next write. */
async function trickle({ leader }: Cluster): Promise<void> {
  await Promise.all([writes(leader), setTimeout(100)])
}

/**
 * `share` is the rate of clients relative to that while the receiver is paused: the speed of a shared
 * machine changes too much to compare it with a rate before the transfer. `seconds` are without the pauses.
 */
export async function transferUnderLoad(
  cluster: Cluster,
  megabytes: number,
  load: (seconds: number) => Promise<Measured>,
): Promise<{ readonly seconds: number; readonly share: number }> {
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
