/** Types for forwarding leader-only calls from followers. */
import type { Peer } from '@coracle/raft-core'

/** A call that is forwarded to the leader. */
export interface ForwardedCall {
  /**
   * The destination. This is the leader, except for inspection calls, which can target any member.
   */
  readonly leader: Peer
  /** The gRPC path, for example `/etcdserverpb.Cluster/MemberAdd`. */
  readonly path: string
  /** The request as a protocol buffer. */
  readonly request: Uint8Array
}

/** The leader's response: a protocol buffer, or a gRPC status. */
export type ForwardedAnswer =
  | { readonly response: Uint8Array }
  | { readonly code: number; readonly message: string }

/**
 * Forwards a call to the leader. Resolves to null if the leader was unreachable and the call was
 * not executed. Rejects if the outcome is unknown.
 */
export type Forward = (call: ForwardedCall) => Promise<ForwardedAnswer | null>
