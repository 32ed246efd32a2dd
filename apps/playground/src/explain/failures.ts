/** Explains the user's actions that were rejected, were lost, or still wait. */
import type { Entry, Propose } from '@coracle/raft-core'
import { leaderOf } from '../run/moves.ts'
import { type Frame, nodeOf } from '../run/story.ts'
import { type Clause, describeReason, labelOfEntry, mergeClauses, toPastTense } from './labels.ts'
import { explainDefeat } from './quorum.ts'

/** The moves that only let time pass. */
const WAITING = /^(advance|deliver|tick)\b/

/** Returns a sentence for each failure since the situation last changed, by an action or an election. */
export function explainFailures(past: readonly Frame[]): string[] {
  const start = past.findLastIndex(
    (frame, at) => !WAITING.test(frame.move) || hasNewLeader(frame, past[at - 1] ?? frame),
  )
  const frames = past.slice(start)
  const checks = (frames.at(-1)?.nodes ?? []).flatMap(({ id, removing }) =>
    removing.map(
      (member) => `${id} removes ${member} once a majority of the other voters responds`,
    ),
  )
  const failures = toSentences(
    frames.flatMap((frame, at) => clausesOf(frame, past[start + at - 1] ?? frame)),
  )
  return [...new Set([...failures, ...explainCampaign(frames), ...checks])]
}

function hasNewLeader(frame: Frame, before: Frame): boolean {
  return (leaderOf(frame)?.term ?? 0) > (leaderOf(before)?.term ?? 0)
}

/** Returns a sentence for each proposal or membership change that failed in one step. */
export function failuresOf(frame: Frame, before: Frame): string[] {
  return toSentences(clausesOf(frame, before))
}

function toSentences(clauses: readonly Clause[]): string[] {
  return mergeClauses(clauses).map((sentence) => sentence.replace(/^the /, 'The '))
}

function clausesOf(frame: Frame, before: Frame): Clause[] {
  const [name, id = '', command = ''] = frame.move.split(' ')
  const clauses = frame.events.flatMap((event): Clause[] => {
    if (event.type === 'request-refused') {
      if (name === 'forward') return [[command, `was rejected: ${id} has no leader to forward to`]]
      if (name === 'propose') return [[command, describeRejection(id, frame, before)]]
      const member = /refused to remove (\S+):/.exec(event.why)?.[1]
      // Without the list of voters, several rejections merge. The playground has no `force` option.
      const why = event.why.replaceAll(/^.*?: | \(.*?\)|, or pass .*/g, '')
      return [
        [member ? `the removal of ${member}` : 'the membership change', `was rejected: ${why}`],
      ]
    }
    if ('node' in event || event.message.type !== 'propose') return []
    const { message } = event
    const fate =
      event.type === 'message-lost'
        ? describeLoss(message, frame)
        : isRejected(message, frame) && describeRejection(message.to, frame, before)
    return fate ? message.commands.map((data) => [new TextDecoder().decode(data), fate]) : []
  })
  for (const node of before.nodes)
    if (nodeOf(frame, node.id)?.role === 'down')
      for (const member of node.removing)
        clauses.push([`the removal of ${member}`, `was lost: ${node.id} crashed`])
  for (const entry of lostEntries(frame, before))
    clauses.push([
      entry.type === 'command' ? labelOfEntry(entry) : 'the membership change',
      'was lost: a later leader was elected without that entry',
    ])
  return clauses
}

function isRejected({ from, id }: Propose, { inFlight }: Frame): boolean {
  return inFlight.some(
    (reply) =>
      reply.type === 'propose-reply' && reply.to === from && reply.id === id && !reply.accepted,
  )
}

function describeRejection(id: string, frame: Frame, before: Frame): string {
  if (nodeOf(frame, id)?.role !== 'leader') return `was rejected: ${id} is no longer the leader`
  return nodeOf(before, id)?.needsAllVoters
    ? `was rejected: ${id} accepts commands once all initial members store its first entry. A real node waits for that`
    : `was rejected: ${id} is transferring leadership`
}

function describeLoss({ from, to }: Propose, frame: Frame): string {
  const obstacle = nodeOf(frame, to)?.role === 'down' ? 'down' : `partitioned from ${from}`
  const cause = frame.move.startsWith('drop') ? 'the message was dropped' : `${to} is ${obstacle}`
  return `was lost on the way to ${to}: ${cause}. Unlike the playground, a real node retries`
}

/** Returns the entries that lost their chance to commit in this step, or were appended without one. */
function lostEntries(frame: Frame, before: Frame): Entry[] {
  return [...before.nodes, ...frame.nodes]
    .flatMap(({ log, commitIndex }) => log.slice(commitIndex))
    .filter((entry) => entry.type !== 'no-op')
    .filter((entry) => !isStored(entry, frame) || isRuledOut(entry, frame))
    .filter((entry) => !isStored(entry, before) || !isRuledOut(entry, before))
}

function isStored({ index, term }: Entry, { nodes }: Frame): boolean {
  return nodes.some(({ log }) => log[index - 1]?.term === term)
}

/** Whether another entry is committed at its index, or an entry of a later term before it. */
function isRuledOut({ index, term }: Entry, { nodes }: Frame): boolean {
  return nodes.some(({ log, commitIndex }) =>
    index <= commitIndex ? log[index - 1]?.term !== term : (log[commitIndex - 1]?.term ?? 0) > term,
  )
}

/** Explains the defeat of a campaign that the user started in the first of the frames. */
function explainCampaign([first, ...later]: readonly Frame[]): string[] {
  const [name, id = ''] = first?.move.split(' ') ?? []
  const node = first && nodeOf(first, id)
  if (name !== 'campaign' || first === undefined || node === undefined) return []
  const defeat = explainDefeat(node, first)
  // The text stays in view after the logs have changed.
  if (defeat !== null) return [toPastTense(defeat)]
  // Whether a voter still trusts its leader or has voted shows only in its response.
  const rejections = (later[0]?.events ?? []).flatMap((event): Clause[] =>
    (event.type === 'vote-refused' && event.candidate === id) ||
    (event.type === 'message-ignored' && event.from === id && event.message.endsWith('vote'))
      ? [[event.node, `rejected the campaign of ${id}: ${describeReason(event.why)}`]]
      : [],
  )
  return mergeClauses(rejections)
}
