/** Members with different leader priorities. */
import { setTimeout } from 'node:timers/promises'
import type { Status } from '@coracle/etcd-client'
import type { Member } from './member.ts'
import type { Report } from './report.ts'
import { until } from './until.ts'

/**
 * Leader priorities by member index. Member 0 is the preferred leader, member 1 is the fallback,
 * and member 2 only serves as a tiebreaker.
 */
const PRIORITIES = [3, 2, 0, 1, 1]
/**
 * Time allowed for the preferred member to regain leadership: the maximum backoff between
 * leadership transfers, plus a margin.
 */
const RETURN_MS = 400_000
/**
 * How long the preferred member must remain the leader: twice the minimum delay before a
 * priority-based leadership transfer.
 */
const STAY_MS = 10_000

export function priorityFlag(position: number): string {
  return `--leader-priority=${PRIORITIES[position]}`
}

/** Checks that the preferred member becomes and remains the leader after the last fault. */
export async function expectPreferredLeader(
  { name, client }: Member,
  report: Report,
): Promise<void> {
  const findTerm = async (): Promise<number | false> => {
    const isLeader = ({ leader, memberId }: Status): boolean => leader === memberId
    if (!isLeader(await client.status())) return false
    // A status has the term of the last applied entry. A linearizable read waits until a new leader
    // has applied an entry of its own term.
    await client.get('term')
    const status = await client.status()
    return isLeader(status) && status.raftTerm
  }
  const term = await until(`${name} leads`, findTerm, RETURN_MS)
  await setTimeout(STAY_MS)
  if ((await findTerm()) !== term) report.violation('preferred leader', `${name} did not stay`)
}
