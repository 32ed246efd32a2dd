/** Forwarding to the leader, for calls that a follower received and only the leader can execute. */
import type { Peer } from '@coracle/raft-core'

/** A call that is forwarded to the leader. */
export interface ForwardedCall {
  /** For `/coracle.Inspection/Report` and `Activity`, any member. */
  readonly leader: Peer
  /** As in gRPC: `/etcdserverpb.Cluster/MemberAdd`. */
  readonly path: string
  /** The request as a protocol buffer. */
  readonly request: Uint8Array
}

/** The leader's response: a protocol buffer, or a gRPC status. */
export type ForwardedAnswer =
  | { readonly response: Uint8Array }
  | { readonly code: number; readonly message: string }

/**
 * Forwards a call to the leader. Null if the leader cannot be reached, so that the call was not
 * executed; rejects if its outcome is unknown.
 */
export type Forward = (call: ForwardedCall) => Promise<ForwardedAnswer | null>
