/**
 * Releases 0.7 and 0.8 store and send no identity. For their groups and their processes, it is inferred from
 * the cluster id, the members and the terms. Only identity.ts uses this file.
 */
import { RECOVERY_TERM_STEP } from '../../types.ts'
import type { View } from '../view.ts'

/**
 * Whether what is known about `other` also concerns `own`. A recovery keeps the cluster id, but starts a
 * new group as far as its old members are concerned.
 */
export function inferIsSameGroup(own: View, other: View): boolean {
  if (followsRecovery(own, other)) return false
  // Without a cluster id, `own` is an early view, and a group's list of members only grows.
  if (own.cluster === null) return contains(other, own)
  return other.cluster === null
    ? contains(own, other) && contains(other, own)
    : own.cluster === other.cluster
}

/** Only a recovery by a later release is recognized. Other ones remove the old members through Raft. */
export function inferIsSuperseded(own: View, other: View): boolean {
  const isRecovered = other.ancestors !== undefined && followsRecovery(other, own)
  return isRecovered && own.cluster !== null && own.cluster === other.cluster
}

export function inferIdentity({ cluster, voters }: View): string {
  return cluster === null ? `voters-${voters.join()}` : `cluster-${cluster}`
}

/** An identity that was inferred before the group had a cluster id remains valid. */
export function hasInferredIdentity(view: View, identity: string): boolean {
  const voters = /^voters-(.+)$/su.exec(identity)?.[1]?.split(',')
  return (
    identity === inferIdentity(view) || (voters?.every((id) => view.replicas.includes(id)) ?? false)
  )
}

function followsRecovery(later: View, earlier: View): boolean {
  return later.term - earlier.term >= RECOVERY_TERM_STEP / 2
}

function contains(a: View, b: View): boolean {
  return b.replicas.every((id) => a.replicas.includes(id))
}
