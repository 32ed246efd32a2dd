/** Short display labels for messages, log entries and rejections. */
import type { Entry, Message, Term } from '@coracle/raft-core'
import { decodeMembership } from '@coracle/raft-core/internal'

/** Replaces the terse reasons in trace events. */
const REASONS: Readonly<Record<string, string>> = {
  'its term is over': 'stale term',
  'the term is over': 'stale term',
  'its log is behind': "the candidate's log is behind",
  'its sender may yet learn that the leader is down':
    'the sender may not have detected the crash yet',
  'a better candidate campaigns': 'it is a better candidate',
}

const LIST = new Intl.ListFormat('en-GB')
const PLURALS: Readonly<Record<string, string>> = { is: 'are', was: 'were', has: 'have' }
const PAST: Readonly<Record<string, string>> = {
  cannot: 'could not',
  needs: 'needed',
  learns: 'learned',
  is: 'was',
  are: 'were',
  has: 'had',
  have: 'had',
}

export function toPastTense(sentence: string): string {
  return sentence.replaceAll(/\w+/g, (word) => PAST[word] ?? word)
}

export function describeReason(why: string): string {
  return REASONS[why] ?? why
}

/** A subject, and a predicate that is written for one subject. */
export type Clause = readonly [subject: string, predicate: string]

/** Merges the clauses that share a predicate, as in "S1 and S2 are down". */
export function mergeClauses(clauses: readonly Clause[]): string[] {
  return [...new Set(clauses.map(([, predicate]) => predicate))].map((predicate) => {
    const subjects = new Set(clauses.filter(([, of]) => of === predicate).map(([name]) => name))
    const plural = predicate.replace(/^(is|was|has)\b/, (verb) => PLURALS[verb] ?? verb)
    return `${LIST.format(subjects)} ${subjects.size === 1 ? predicate : plural}`
  })
}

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
