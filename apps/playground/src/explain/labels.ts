/** Short display labels for messages and log entries. */
import type { Entry, Message, Term } from '@coracle/raft-core'
import { decodeMembership } from '@coracle/raft-core/internal'

/** Returns a style that sets `--term` to the term's colour. The initial term is grey. */
export function colourOf(term: Term): Record<string, string> {
  return { '--term': term <= 1 ? 'var(--line-strong)' : `var(--series-${(term % 6) + 1})` }
}

export function labelOfEntry({ type, data }: Entry): string {
  if (type === 'command') return new TextDecoder().decode(data)
  if (type === 'no-op') return type
  return decodeMembership(data).outgoing.length > 0 ? 'joint' : 'config'
}

export function labelOfMessage(message: Message): string {
  const { type } = message
  if (type === 'pre-vote') return 'pre-vote?'
  if (type === 'request-vote') return 'vote?'
  if (type === 'pre-vote-reply' || type === 'request-vote-reply')
    return message.granted ? 'yes' : 'no'
  if (type === 'append-entries-reply')
    return `${message.accepted ? 'ack' : 'reject'} #${message.index}`
  if (type === 'commit') return `commit #${message.commitIndex}`
  if (type === 'heartbeat') return '♥'
  if (type === 'heartbeat-reply') return '♡'
  if (type === 'propose-reply')
    return message.accepted > 0 ? `at #${message.first.index}` : 'rejected'
  if (type !== 'append-entries') return type
  const {
    entries: { length },
    prevLog: { index },
  } = message
  if (length === 0) return `probe #${index}`
  return length === 1 ? `entry #${index + 1}` : `#${index + 1}–${index + length}`
}
