/**
 * A group's identity is chosen when it is created, restored or recovered. Every replica stores it, and it
 * is only ever compared for equality.
 */
import type { Environment } from '../../platform/environment.ts'
import type { NodeId } from '../../types.ts'
import {
  hasInferredIdentity,
  inferIdentity,
  inferIsSameGroup,
  inferIsSuperseded,
} from '../older-releases/inferred-identity.ts'
import type { View } from '../view.ts'

const MAX_ANCESTORS = 8

/**
 * Concurrent calls of `create` must agree without communicating, so the identity is a hash (FNV-1a) of the
 * initial voters. It is unique within the name, because a process uses each node id only once.
 */
export function initialIdentity(voters: readonly NodeId[]): string {
  let hash = 0xcb_f2_9c_e4_84_22_23_25n
  for (const byte of new TextEncoder().encode(JSON.stringify(voters.toSorted())))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x1_00_00_00_01_b3n)
  return hash.toString(16).padStart(16, '0')
}

/** The identity of a restored or recovered group. `self` makes it unique even if a test injects a constant. */
export function drawIdentity(environment: Environment, self: NodeId, term: number): string {
  return initialIdentity([`${self} ${term} ${environment.random()}`])
}

/** Returns the `ancestors` of a group that is recovered from this one. */
export function ancestorsAfter(view: View): readonly string[] {
  return [...(view.ancestors ?? []), identityOf(view)].slice(-MAX_ANCESTORS)
}

/** Whether what is known about `other` also concerns `own`. */
export function isSameGroup(own: View, other: View): boolean {
  if (own.id === undefined || other.id === undefined) return inferIsSameGroup(own, other)
  return own.id === other.id && !areUnrelated(own, other)
}

/** Whether `other` was recovered from `own`. */
export function isSuperseded(own: View, other: View): boolean {
  if (own.id === undefined) return inferIsSuperseded(own, other)
  return !areUnrelated(own, other) && (other.ancestors ?? []).some((id) => hasIdentity(own, id))
}

/** After a rollback, a process may use a node id again, and with it an earlier group's identity. */
function areUnrelated(a: View, b: View): boolean {
  return a.cluster !== null && b.cluster !== null && a.cluster !== b.cluster
}

/** The identity that the application sees. */
export function identityOf(view: View): string {
  return view.id ?? inferIdentity(view)
}

/** A replica may have learned its `id` since the application has seen its inferred identity. */
export function hasIdentity(view: View, identity: string): boolean {
  return (
    view.id === identity || (view.ancestors === undefined && hasInferredIdentity(view, identity))
  )
}
