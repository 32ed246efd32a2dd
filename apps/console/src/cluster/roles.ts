import type { Cluster, Id, Member } from '../api.ts'

export function nameOf({ members }: Cluster, id: Id): string {
  return members.find((member) => member.id === id)?.name || id
}

export function leaderOf({ members, leaderId }: Cluster): Member | undefined {
  return members.find(({ id }) => id === leaderId)
}

export function roleOf({ leaderId }: Cluster, { id, status, isLearner }: Member) {
  if (status === null) return { role: 'Unreachable', tone: 'critical' } as const
  if (status.leaderId === null) return { role: 'No leader', tone: 'warning' } as const
  if (id === leaderId) return { role: 'Leader', tone: 'accent' } as const
  return { role: isLearner ? 'Learner' : 'Follower', tone: 'ok' } as const
}
