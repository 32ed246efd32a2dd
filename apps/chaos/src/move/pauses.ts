/** Measures write downtime as seen by a client. */
import type { EtcdClient } from '@coracle/etcd-client'
import { Violation } from '../report.ts'
import { until } from '../until.ts'
import { type Clients, PROBE, revisionOf } from './checks.ts'
import { repeat } from './repeat.ts'

interface Write {
  readonly revision: number
  readonly at: number
}

export interface SwitchPauses {
  /** Time between the source's last acknowledged write and the target's first. */
  readonly switchMs: number
  /** Longest write stalls before and after the cutover. */
  readonly beforeMs: number
  readonly afterMs: number
}

/** Writes to both clusters during the cutover and checks that their revisions are contiguous. */
export async function pausesOfSwitch(
  { old, next }: Clients,
  switchOver: () => Promise<unknown>,
): Promise<SwitchPauses> {
  await using atOld = probe(old)
  await using atNew = probe(next)
  await atOld.acknowledged()
  await switchOver()
  await atNew.acknowledged()
  const [last, first] = [atOld.writes.at(-1), atNew.writes[0]] as [Write, Write]
  const end = await revisionOf(old)
  if (first.revision !== end + 1)
    throw new Violation(
      'revisions continue',
      `the old cluster ends at ${end}, the new one begins at ${first.revision}`,
    )
  return {
    switchMs: Math.ceil(first.at - last.at),
    beforeMs: longestGapOf(atOld.writes),
    afterMs: longestGapOf(atNew.writes),
  }
}

/** Returns the longest write stall during `work`, in milliseconds. */
export async function longestPauseDuring(
  client: EtcdClient,
  work: () => Promise<unknown>,
): Promise<number> {
  await using writer = probe(client)
  await writer.acknowledged()
  await work()
  await writer.acknowledged()
  return longestGapOf(writer.writes)
}

interface Probe extends AsyncDisposable {
  readonly writes: readonly Write[]
  /** Resolves when the next write is acknowledged. */
  acknowledged(): Promise<unknown>
}

function probe(client: EtcdClient): Probe {
  const writes: Write[] = []
  return {
    ...repeat(10, async () => {
      const { revision } = await client.put(PROBE, '')
      writes.push({ revision, at: performance.now() })
    }),
    writes,
    acknowledged() {
      const { length } = writes
      return until('a write is acknowledged', () => Promise.resolve(writes.length > length))
    },
  }
}

function longestGapOf(writes: readonly Write[]): number {
  const gaps = writes.map(({ at }, index) => at - (writes[index - 1]?.at ?? at))
  return Math.ceil(gaps.reduce((longest, gap) => Math.max(longest, gap), 0))
}
