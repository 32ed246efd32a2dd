/** Explains, from the state of one frame, why no leader can be elected or a leader cannot commit. */
import type { Membership, Message, NodeId } from '@coracle/raft-core'
import { decodeMembership } from '@coracle/raft-core/internal'
import type { NodeView } from '@coracle/simulator/scenario'
import { isRunning } from '../run/moves.ts'
import { type Frame, nodeOf } from '../run/story.ts'
import { type Clause, mergeClauses } from './labels.ts'

/** The quorum that a node needs, and the voters that would not support it. */
interface Shortfall {
  readonly id: NodeId
  readonly quorum: string
  readonly missing: readonly Clause[]
}

/** Returns sentences, or none if nothing is blocked. */
export function explainQuorum(frame: Frame): string[] {
  const candidates = frame.nodes.filter(mayCampaign)
  const shortfalls = candidates.flatMap((node) => shortfallOf(node, frame) ?? [])
  const leaders = shortfalls.filter(({ id }) => nodeOf(frame, id)?.role === 'leader')
  const stuck = leaders.map(
    (leader) => `${leader.id} cannot commit new entries: it ${describe(leader)}`,
  )
  if (shortfalls.length < candidates.length || frame.inFlight.some((m) => mayUnblock(m, frame)))
    return stuck
  // Nodes can differ in their membership. For each quorum, the node that comes closest stands for all.
  const closest = [
    ...leaders,
    ...shortfalls.toSorted((a, b) => a.missing.length - b.missing.length),
  ]
    .filter(({ quorum }, at, all) => all.findIndex((other) => other.quorum === quorum) === at)
    .filter((shortfall) => !leaders.includes(shortfall))
  const hasLearner = frame.nodes.some(
    (node) => isRunning(node) && node.membership.learners.includes(node.id),
  )
  return [
    ...stuck,
    stuck.length > 0 ? 'No other leader can be elected' : 'No leader can be elected',
    ...(candidates.length === 0 ? ['No voter is running'] : []),
    ...closest.map((shortfall) => `${shortfall.id} ${describe(shortfall)}`),
    ...(hasLearner ? ['Learners do not count'] : []),
  ]
}

/** Explains why the node cannot win an election, or returns null if it can. */
export function explainDefeat(node: NodeView, frame: Frame): string | null {
  if (!mayCampaign(node)) return `${node.id} cannot campaign: it is not a voter`
  const shortfall = shortfallOf(node, frame)
  return shortfall && `${node.id} cannot win: it ${describe(shortfall)}`
}

function describe({ quorum, missing }: Shortfall): string {
  return `needs ${quorum}, but ${mergeClauses(missing).join(', and ')}`
}

/** A voter may campaign until it knows that its removal is committed (thesis 4.2.2). */
function mayCampaign(node: NodeView): boolean {
  return (
    isRunning(node) &&
    [node.membership, committedMembership(node)].some(
      (membership) =>
        membership && [...membership.voters, ...membership.outgoing].includes(node.id),
    )
  )
}

function committedMembership({ log, commitIndex }: NodeView): Membership | undefined {
  const entry = log.findLast(({ type, index }) => type === 'membership' && index <= commitIndex)
  return entry && decodeMembership(entry.data)
}

function shortfallOf(node: NodeView, frame: Frame): Shortfall | null {
  const {
    id,
    membership: { voters, outgoing },
  } = node
  const missingOf = (ids: readonly NodeId[]): Clause[] =>
    frame.nodes.flatMap((voter) => {
      const obstacle = ids.includes(voter.id) ? obstacleOf(voter, node) : null
      return obstacle === null ? [] : [[voter.id, obstacle]]
    })
  // A voter that has responded before its crash still counts for the election or the first commit.
  const awaited = (ids: readonly NodeId[]): NodeId[] =>
    ids.filter((voter) => !hasResponded(voter, node, frame))
  const founders = node.needsAllVoters ? missingOf(awaited(voters)) : []
  if (founders.length > 0)
    return {
      id,
      quorum: 'all initial members until it learns of the first commit',
      missing: founders,
    }
  const sets = outgoing.length > 0 ? { 'old voters': outgoing, 'new voters': voters } : { voters }
  for (const [name, ids] of Object.entries(sets)) {
    const missing = missingOf(node.role === 'leader' ? ids : awaited(ids))
    const needed = Math.floor(ids.length / 2) + 1
    if (ids.length - missing.length < needed)
      return { id, quorum: `${needed} of the ${name} ${ids.join(' ')}`, missing }
  }
  return null
}

/** Whether the voter's vote is in flight, or it has acknowledged the leader's whole log. */
function hasResponded(voter: NodeId, node: NodeView, { inFlight }: Frame): boolean {
  const replies = inFlight.filter(
    ({ from, to, term }) =>
      from === voter && to === node.id && term === node.term && !node.cutFrom.includes(from),
  )
  if (node.role !== 'leader')
    return replies.some((reply) => reply.type === 'request-vote-reply' && reply.granted)
  return (
    node.matchIndexes[voter] === node.log.length ||
    replies.some((reply) => reply.type === 'append-entries-reply' && reply.accepted)
  )
}

/** Returns why the voter would not support the node, or null if it would. */
function obstacleOf(voter: NodeView, node: NodeView): string | null {
  if (!isRunning(voter)) return `is ${voter.role}`
  if (node.cutFrom.includes(voter.id)) return 'is partitioned'
  const [own, other] = [node.log.at(-1), voter.log.at(-1)]
  if (own && other && (other.term - own.term || other.index - own.index) > 0)
    return 'has a newer log'
  const isRemoved = committedMembership(voter)?.removed.some(({ id }) => id === node.id)
  return isRemoved && node.role !== 'leader' ? `has committed the removal of ${node.id}` : null
}

/** Whether a crashed leader's last message will change the quorum that its receiver needs. */
function mayUnblock(message: Message, frame: Frame): boolean {
  const node = nodeOf(frame, message.to)
  if (node === undefined || !isRunning(node) || node.cutFrom.includes(message.from)) return false
  // A running sender is a leader, whose own quorum decides.
  if (nodeOf(frame, message.from)?.role !== 'down') return false
  if (
    message.type === 'append-entries' &&
    message.entries.some(({ type }) => type === 'membership')
  )
    return true
  return node.needsAllVoters && 'commitIndex' in message && message.commitIndex > node.commitIndex
}
