/**
 * Translates user actions into scenario commands. Functions return null if the action is
 * unavailable.
 */
import type { Message, NodeId } from '@coracle/raft-core'
import type { NodeView } from '@coracle/simulator/scenario'
import type { Frame } from './story.ts'

/** The diagram has no space for more nodes, and each node needs a distinct election timeout. */
const MAX_NODES = 9
const ID = `S[1-${MAX_NODES}]`
const COMMANDS = [
  'advance|heal',
  `(crash|restart|campaign|stranger) ${ID}`,
  `(propose|forward) ${ID} x=\\d{1,4}`,
  `change ${ID} (add-learner|promote-learner) ${ID}`,
  `remove ${ID} ${ID}`,
  `partition( ${ID})+ \\|( ${ID})+`,
  `drop ${ID} ${ID} [a-z-]+`,
]
const COMMAND = new RegExp(`^(${COMMANDS.join('|')})$`)

/**
 * Whether a command from a URL is an allowed user action. Arbitrary scenario commands could hang
 * the page.
 */
export function isMove(move: string): boolean {
  const commands = move.split('\n')
  return commands.length <= 4 && commands.every((command) => COMMAND.test(command))
}

export function isRunning({ role }: NodeView): boolean {
  return role !== 'down' && role !== 'removed'
}

/** Returns the leader with the highest term. */
export function leaderOf({ nodes }: Frame): NodeView | undefined {
  return nodes.filter(({ role }) => role === 'leader').toSorted((a, b) => b.term - a.term)[0]
}

export function propose(node: NodeView, past: readonly Frame[]): string | null {
  if (!isRunning(node)) return null
  const value = past.filter(({ move }) => /^(propose|forward)/.test(move)).length + 1
  return `${node.role === 'leader' ? 'propose' : 'forward'} ${node.id} x=${value}`
}

export function crashOrRestart({ id, role }: NodeView): string {
  return `${role === 'down' ? 'restart' : 'crash'} ${id}`
}

export function campaign(node: NodeView): string | null {
  return isRunning(node) && node.role !== 'leader' ? `campaign ${node.id}` : null
}

export function drop({ from, to, type }: Message): string {
  return `drop ${from} ${to} ${type}`
}

export function heal({ nodes }: Frame): string | null {
  return nodes.some(({ cutFrom }) => cutFrom.length > 0) ? 'heal' : null
}

/** Moves a node to the other side of the partition, or isolates it if there is no partition. */
export function changeSides({ id, cutFrom }: NodeView, { nodes }: Frame): string {
  return partition(
    [...cutFrom, id],
    nodes.map((node) => node.id),
  )
}

function partition(side: readonly NodeId[], all: readonly NodeId[]): string {
  const rest = all.filter((id) => !side.includes(id))
  return rest.length === 0 ? 'heal' : `heal\npartition ${side.join(' ')} | ${rest.join(' ')}`
}

/**
 * Returns the commands that add a learner. Uses a node that is already waiting to join, or else
 * starts a new node that can reach the leader.
 */
export function addLearner(frame: Frame): string | null {
  const leader = leaderOf(frame)
  if (leader === undefined) return null
  const add = (id: NodeId): string => `change ${leader.id} add-learner ${id}`
  const ids = frame.nodes.map(({ id }) => id)
  const known = new Set(
    [...leader.membership.peers, ...leader.membership.removed].map(({ id }) => id),
  )
  const waiting = ids.find((id) => !known.has(id))
  if (waiting !== undefined) return add(waiting)
  if (ids.length === MAX_NODES) return null
  const id = `S${ids.length + 1}`
  const cuts = leader.cutFrom.length > 0 ? [partition(leader.cutFrom, [...ids, id])] : []
  return [`stranger ${id}`, ...cuts, add(id)].join('\n')
}

export function promote({ id }: NodeView, frame: Frame): string | null {
  const leader = leaderOf(frame)
  return leader?.membership.learners.includes(id)
    ? `change ${leader.id} promote-learner ${id}`
    : null
}

export function removeMember({ id }: NodeView, frame: Frame): string | null {
  const leader = leaderOf(frame)
  const isMember = leader?.membership.peers.some((peer) => peer.id === id)
  return leader && isMember ? `remove ${leader.id} ${id}` : null
}
