/** Members with different leader priorities. */
import { setTimeout } from 'node:timers/promises'
import type { Member } from './member.ts'
import type { Report } from './report.ts'
import { until } from './until.ts'

/**
 * Priorities by member index. The first three are the preferred leader, a fallback and an arbiter.
 */
const PRIORITIES = [3, 2, 0, 1, 1]
/** The maximum backoff after repeated leadership takeovers, plus a margin. */
const RETURN_MS = 400_000
/** Twice the minimum delay before a leadership takeover. */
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
    const { leader, memberId, raftTerm } = await client.status()
    return leader === memberId && raftTerm
  }
  const term = await until(`${name} leads`, findTerm, RETURN_MS)
  await setTimeout(STAY_MS)
  if ((await findTerm()) !== term) report.violation('preferred leader', `${name} did not stay`)
}
