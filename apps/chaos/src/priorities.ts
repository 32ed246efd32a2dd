/** Members with different leader priorities. */
import { setTimeout } from 'node:timers/promises'
import type { Member } from './member.ts'
import type { Report } from './report.ts'
import { until } from './until.ts'

/** By position in the cluster: a preferred member, a second choice, and an arbiter. */
const PRIORITIES = [3, 2, 0, 1, 1]
/** The longest probation of a member that has often taken leadership over, and some time to spare. */
const RETURN_MS = 400_000
/** Twice the shortest probation. */
const STAY_MS = 10_000

export function priorityFlag(position: number): string {
  return `--leader-priority=${PRIORITIES[position]}`
}

/** After the last fault, the preferred member must become the leader, and stay. */
export async function expectPreferredLeader(
  { name, client }: Member,
  report: Report,
): Promise<void> {
  const findTerm = async (): Promise<number | false> => {
    const { leader, memberId, raftTerm } = await client.status()
    return leader === memberId && raftTerm
  }
  const term = await until(`${name} leads`, findTerm, RETURN_MS)
  await setTimeout(STAY_MS)
  if ((await findTerm()) !== term) report.violation('preferred leader', `${name} did not stay`)
}
