/** Maps the events in a step to the Raft rules that explain them. Contains no protocol logic. */
import { describeEvent, type Message, type RaftEvent } from '@coracle/raft-core'
import type { NodeView, ScenarioEvent } from '@coracle/simulator/scenario'
import { type Frame, nodeOf } from '../run/story.ts'
import { failuresOf } from './failures.ts'
import { describeReason } from './labels.ts'
import { type Rule, RULES } from './rules.ts'

/**
 * A Raft rule and its effects in one step. `rule` is null for faults, rejected requests and stale
 * responses.
 */
export interface Note {
  readonly rule: Rule | null
  readonly facts: readonly string[]
}

type Fact = readonly [rule: Rule | null, text: string]

/** Maps each reason for ignoring a message to its rule. */
const IGNORED_BY: Readonly<Record<string, Rule>> = {
  'its term is over': RULES.term,
  'the leader is alive': RULES.liveLeader,
  'no election is in progress': RULES.majority,
  'its sender may yet learn that the leader is down': RULES.leaderDown,
  'its sender was removed': RULES.removedSender,
}

/** Maps each reason for rejecting a vote or pre-vote to its rule. */
const REFUSED_BY: Readonly<Record<string, Rule>> = {
  'its log is behind': RULES.upToDate,
  'its term is over': RULES.staleCandidate,
  'the term is over': RULES.staleCandidate,
  'the leader is alive': RULES.noPreVote,
  'a better candidate campaigns': RULES.rank,
  'a cluster already exists': RULES.founding,
}

/** Maps each entry type to the rule under which a leader appends it. */
const APPENDED_BY = { command: RULES.propose, 'no-op': RULES.noOp, membership: RULES.change }

export function notesOf(frame: Frame, before: Frame): readonly Note[] {
  const facts = [
    factOfMove(frame),
    ...failuresOf(frame, before).map((text): Fact => [null, text]),
    ...frame.events.map((event) => factOf(event, frame, before)),
    ...frame.nodes.map((node) => factOfApplying(node, nodeOf(before, node.id))),
  ].filter((fact) => fact !== null)
  if (facts.length === 0) return [{ rule: RULES.timer, facts: ['no timer expired'] }]
  // List rules in the order they fired, followed by notes without a rule.
  const rules = [...new Set(facts.map(([rule]) => rule))].toSorted(
    (a, b) => Number(a === null) - Number(b === null),
  )
  return rules.map((rule) => ({
    rule,
    facts: [...new Set(facts.filter(([of]) => of === rule).map(([, text]) => text))],
  }))
}

function factOfMove({ move }: Frame): Fact | null {
  const [name, ...words] = (move.split('\n').at(-1) ?? '').split(' ')
  const [id, command] = words
  if (name === 'crash') return [RULES.restart, `${id} crashed`]
  if (name === 'restart')
    return [
      RULES.restart,
      `${id} restarted from its disk, and learns the current commit index from the leader`,
    ]
  if (name === 'down')
    return [RULES.leaderDown, `${words.slice(1).join(' and ')} suspected that ${id} is down`]
  if (name === 'forward') return [RULES.forward, `a client proposed ${command} to ${id}`]
  if (name === 'remove') return [RULES.quorumCheck, `a client asked ${id} to remove ${command}`]
  if (name === 'partition') return [null, `the network split into ${words.join(' ')}`]
  if (name === 'heal') return [null, 'the network healed']
  return null
}

function factOfApplying({ id, applied }: NodeView, before: NodeView | undefined): Fact | null {
  const commands = applied.slice(before?.applied.length)
  return commands.length === 0 ? null : [RULES.apply, `${id} applied ${commands.join(', ')}`]
}

function factOf(event: ScenarioEvent, frame: Frame, before: Frame): Fact | null {
  if (event.type === 'request-refused') return null
  if (!('node' in event)) {
    const { type, from, to } = event.message
    if (event.type === 'message-lost') return [null, `${type} ${from} → ${to} was lost`]
    return hasOutcome(event.message, frame) ? null : factOfMessage(event.message, nodeOf(frame, to))
  }
  if (event.type === 'message-sent')
    return event.message === 'heartbeat' ? [RULES.heartbeat, `${event.node} sent heartbeats`] : null
  if (event.type === 'message-ignored') {
    const rule = IGNORED_BY[event.why] ?? null
    // A node may respond to a stale message, so that the sender learns the new term.
    const verb = rule === RULES.term ? 'rejected' : 'ignored'
    return [rule, `${event.node} ${verb} ${event.message}: ${describeReason(event.why)}`]
  }
  const rule = ruleOf(event, nodeOf(frame, event.node), nodeOf(before, event.node))
  if (rule === null) return null
  if (event.type !== 'entries-appended') return [rule, describeChange(event)]
  const { node, from, last } = event
  const entries =
    from === last.index ? `index ${from} of term ${last.term}` : `indexes ${from} to ${last.index}`
  return [rule, `${node} appended ${entries}`]
}

function describeChange(event: RaftEvent): string {
  const { node, term } = event
  if (event.type === 'election-started')
    return event.preVote
      ? `${node} requested pre-votes for term ${term + 1}`
      : `${node} started an election in term ${term}`
  if (event.type === 'entries-truncated')
    return `${node} truncated its log from index ${event.from}`
  if (event.type !== 'vote-granted' && event.type !== 'vote-refused') return describeEvent(event)
  const request = `${event.candidate}'s ${event.preVote ? 'pre-vote' : 'vote'} request`
  return event.type === 'vote-granted'
    ? `${node} granted ${request}`
    : `${node} rejected ${request}: ${describeReason(event.why)}`
}

/** Whether the step has an event that already describes how the receiver handled this message. */
function hasOutcome({ type, from, to }: Message, { events }: Frame): boolean {
  return events.some((event) =>
    event.type === 'message-ignored'
      ? event.node === to && event.from === from && event.message === type
      : event.type === 'entries-appended' && event.node === to && type === 'append-entries',
  )
}

/** Describes a delivered message that may not have produced an event. */
function factOfMessage(message: Message, receiver: NodeView | undefined): Fact | null {
  const { type, from, to } = message
  if (type === 'heartbeat') return [RULES.heartbeat, `${to} heard from ${from}`]
  if (type === 'heartbeat-reply') return [RULES.heartbeatReply, `${from} responded to ${to}`]
  if (type === 'propose') return [RULES.forward, `${to} received a proposal from ${from}`]
  if (type === 'propose-reply')
    return [
      RULES.forward,
      `${to} learned that its proposal ${message.accepted > 0 ? `is at index ${message.first.index}` : 'was rejected'}`,
    ]
  if (type === 'timeout-now') return [RULES.transfer, `${from} is transferring leadership to ${to}`]
  if (type === 'pre-vote-reply' || type === 'request-vote-reply')
    return [
      ruleOfCounting(type, receiver),
      `${to} learned that ${from} ${message.granted ? 'granted' : 'rejected'} its request`,
    ]
  if (type === 'append-entries')
    return [
      RULES.append,
      `${to} checked its log for index ${message.prevLog.index} of term ${message.prevLog.term}`,
    ]
  if (type !== 'append-entries-reply' || receiver?.role !== 'leader') return null
  if (!message.accepted) return [RULES.probe, `${from} has no match at index ${message.index}`]
  const stored = `${to} learned that ${from} stores index ${message.index}`
  const entry = receiver.log.find(({ index }) => index === message.index)
  if (entry === undefined || entry.index <= receiver.commitIndex) return [RULES.acknowledge, stored]
  const stays = `the commit index stays ${receiver.commitIndex}`
  if (entry.term < receiver.term)
    return [
      RULES.earlierTerm,
      `${stored}, but that entry is from term ${entry.term} and the current term is ${receiver.term}, so ${stays}`,
    ]
  return isJoint(receiver) ? [RULES.joint, `${stored}, but ${stays}`] : [RULES.acknowledge, stored]
}

function ruleOfCounting(reply: Message['type'], candidate: NodeView | undefined): Rule {
  if (candidate?.needsAllVoters) return RULES.founding
  return reply === 'pre-vote-reply' ? RULES.preVote : RULES.majority
}

function ruleOf(
  event: RaftEvent,
  node: NodeView | undefined,
  before: NodeView | undefined,
): Rule | null {
  const { type } = event
  const leads = [node, before].some((view) => view?.role === 'leader' && view.term === event.term)
  if (type === 'election-started') return event.preVote ? RULES.preVote : RULES.campaign
  if (type === 'vote-granted' || type === 'vote-refused') {
    const refusal = type === 'vote-refused' ? REFUSED_BY[event.why] : undefined
    return refusal ?? (event.preVote ? RULES.preVote : RULES.vote)
  }
  if (type === 'role-changed') return ruleOfRole(event, node, before)
  if (type === 'entries-appended' && !leads) return RULES.append
  if (type === 'entries-appended') {
    const entry = node?.log.find(({ index }) => index === event.from)
    // The quorum check appends a no-op, to see which members can store it.
    if (entry?.type === 'no-op' && node?.removing.length) return RULES.quorumCheck
    return APPENDED_BY[entry?.type ?? 'command']
  }
  if (type === 'entries-truncated') return RULES.truncate
  if (type === 'entries-committed' && !leads) return RULES.learnCommit
  if (type === 'entries-committed') return isJoint(before) ? RULES.joint : RULES.commit
  if (type === 'membership-changed') return RULES.membership
  if (type === 'node-removed') return RULES.removal
  return null
}

function ruleOfRole(
  { role, term, leader }: Extract<RaftEvent, { type: 'role-changed' }>,
  node: NodeView | undefined,
  before: NodeView | undefined,
): Rule | null {
  if (role === 'leader') return node?.needsAllVoters ? RULES.founding : RULES.majority
  // Candidate transitions are covered by the `election-started` event.
  if (role !== 'follower') return null
  if (term !== before?.term) return RULES.term
  if (leader !== null) return RULES.follow
  if (node?.role === 'removed') return RULES.removal
  // This change was caused by a notification that the leader is down, which gets its own
  // explanation.
  if (before.role === 'follower') return null
  if (before.role === 'pre-candidate') return RULES.preVote
  return before.role === 'leader' ? RULES.checkQuorum : RULES.majority
}

function isJoint(node: NodeView | undefined): boolean {
  return node !== undefined && node.membership.outgoing.length > 0
}
