/** Formatting helpers for log and error messages. */
import type { Peer, Position } from '@coracle/raft-core'
import type { Replies } from './messages.ts'

export function describePeer({ id, address }: Peer): string {
  return `${address} (${id})`.trimStart()
}

export function describeEnd({ term, index }: Position): string {
  return `ends in term ${term} at index ${index}`
}

export function describeUnreachable(replies: Replies): readonly string[] {
  return [...replies].flatMap(([address, reply]) =>
    reply.state === 'unreachable' ? [`${address} is unreachable (${reply.why})`] : [],
  )
}

/** Formats the reasons as a message suffix. */
export function listReasons(reasons: readonly string[]): string {
  return reasons.length === 0 ? '' : `: ${reasons.join('; ')}`
}
