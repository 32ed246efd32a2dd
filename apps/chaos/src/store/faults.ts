/** Member replacement through the membership API of the Raft node. */
import type { Membership, Peer } from '@coracle/raft-core'
import { type Combinations, combinationsWith, type FaultContext, loseDisk } from '../faults.ts'
import { Violation } from '../report.ts'
import { until } from '../until.ts'
import type { StoreClient } from './client.ts'
import type { StoreCluster } from './cluster.ts'

export type StoreContext = FaultContext<StoreCluster>

/** Must be safe to retry, because a failed request may have been applied. */
type Change = (leader: StoreClient, old: string, replacement: Peer) => Promise<Membership>

/** Allows for the new member's catch-up. */
const TIMEOUT_MS = 30_000

export const STORE_COMBINATIONS: Combinations<StoreContext> = combinationsWith({
  'one replaced with replaceMember': replaceInOneChange,
  'one replaced with addMember': removeAndAdd,
})

export function replaceInOneChange(context: StoreContext): Promise<void> {
  return replaceOne(context, (leader, old, replacement) =>
    leader.call('replaceMember', [old, replacement], TIMEOUT_MS),
  )
}

function removeAndAdd(context: StoreContext): Promise<void> {
  return replaceOne(context, async (leader, old, replacement) => {
    const { voters } = await leader.call('membership', [])
    if (voters.includes(old)) await leader.call('removeMember', [old], TIMEOUT_MS)
    return leader.call('addMember', [replacement], TIMEOUT_MS)
  })
}

async function replaceOne(
  { cluster: { members }, random, report }: StoreContext,
  change: Change,
): Promise<void> {
  const member = random.pick(members)
  const others = members.filter((each) => each !== member)
  const old = member.peer.id
  await loseDisk(member, report)
  member.startReplacement(others.map(({ peer }) => peer))
  const { id } = member.peer
  // Followers reject the change, so the retries find the leader.
  let attempts = 0
  const { voters, learners, outgoing } = await until(`${id} has replaced ${old}`, () =>
    change((others[attempts++ % others.length] as typeof member).client, old, member.peer),
  )
  const found = [...voters, ...learners, ...outgoing].toSorted().join()
  if (voters.length !== members.length || found !== members.map(({ peer }) => peer.id).join())
    throw new Violation(
      'a replacement is complete',
      `${id} replaced ${old}, leaving ${JSON.stringify({ voters, learners, outgoing })}`,
    )
  report.log(`${id} joined with an empty disk`)
}
