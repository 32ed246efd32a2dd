/** A new member receives the state, with and without clients at the leader. */
import { setTimeout } from 'node:timers/promises'
import { statusOf } from './leader.ts'
import type { Measured } from './load.ts'
import type { Cluster, Learner } from './servers.ts'

const MAX_SECONDS = 1_800
/** The receiver is paused after so many seconds. */
const SECONDS_PER_PAUSE = 4

/** The seconds until a new member has the revision that the leader had when it was added. */
export async function transfer(
  cluster: Cluster,
  meanwhile: (learner: Learner) => Promise<unknown> = () => setTimeout(100),
): Promise<number> {
  // etcd accepts connections before it responds.
  const revisionOf = async (address: string): Promise<bigint> =>
    (await Promise.race([statusOf(address), setTimeout(100, null)]))?.revision ?? 0n
  const wanted = (await statusOf(cluster.leader))?.revision ?? 0n
  await using learner = await cluster.join()
  const began = performance.now()
  for (;;) {
    await meanwhile(learner)
    const seconds = (performance.now() - began) / 1_000
    if ((await revisionOf(learner.address)) >= wanted) return seconds
    if (seconds > MAX_SECONDS) throw new Error('the new member did not catch up')
  }
}

/**
 * `share` is the rate of clients relative to that while the receiver is paused: the speed of a shared
 * machine changes too much to compare it with a rate before the transfer. `seconds` are without the pauses.
 */
export async function transferUnderLoad(
  cluster: Cluster,
  load: (seconds: number) => Promise<Measured>,
): Promise<{ readonly seconds: number; readonly share: number }> {
  const [during, paused]: [Measured[], Measured[]] = [[], []]
  const seconds = await transfer(cluster, async ({ pid }) => {
    process.kill(pid, 'SIGSTOP')
    paused.push(await load(SECONDS_PER_PAUSE / 2))
    process.kill(pid, 'SIGCONT')
    during.push(await load(SECONDS_PER_PAUSE))
  })
  const rate = (all: readonly Measured[]): number => sum(all, 'calls') / sum(all, 'seconds')
  return { seconds: seconds - sum(paused, 'seconds'), share: rate(during) / rate(paused) }
}

function sum(all: readonly Measured[], field: keyof Measured): number {
  return all.reduce((total, each) => total + each[field], 0)
}
