import { checkOptionNames } from '../arguments/checks.ts'
import type { Membership, Position } from '../types.ts'
import type { RaftEvent, TransportEvent } from './trace.ts'

/** Formats a position as `term/index`. */
export function formatPosition({ term, index }: Position): string {
  return `${term}/${index}`
}

/** Formats a membership: the voters, the old voters during joint consensus, and the learners. */
export function formatMembership({ voters, outgoing, learners }: Membership): string {
  const leaving = outgoing.length === 0 ? '' : ` (joint with ${outgoing.join(' ')})`
  const learning = learners.length === 0 ? '' : `, learners: ${learners.join(' ')}`
  return `${voters.join(' ') || 'nobody'}${leaving}${learning}`
}

/** Describes an event of a node or a transport in one line of text. */
export function describeEvent(event: RaftEvent | TransportEvent): string {
  return 'node' in event ? `${event.node} ${describeAction(event)}` : describeConnection(event)
}

function describeConnection(event: TransportEvent): string {
  switch (event.type) {
    case 'peer-connected':
      return `connected to ${event.address}`
    case 'peer-unreachable':
      return `cannot reach ${event.address}: ${event.why}`
    case 'connection-refused':
      return `refused a connection from ${event.remote}: ${event.why}`
    case 'message-refused':
      return `cannot send a message to ${event.peer}: ${event.why}`
  }
}

function describeAction(event: RaftEvent): string {
  const { term } = event
  switch (event.type) {
    case 'election-started':
      return event.preVote ? `starts a pre-vote for term ${term + 1}` : `campaigns at term ${term}`
    case 'vote-refused':
      return event.preVote
        ? `refuses its pre-vote to ${event.candidate}: ${event.why}`
        : `refused its vote to ${event.candidate} at term ${term}: ${event.why}`
    case 'vote-granted':
      return event.preVote
        ? `grants its pre-vote to ${event.candidate}`
        : `voted for ${event.candidate} at term ${term}`
    case 'role-changed':
      return event.role === 'follower' && event.leader !== null
        ? `follows ${event.leader} at term ${term}`
        : `became ${event.role} at term ${term}`
    case 'leader-stalled':
      if (event.why === 'process') return 'leads after a pause of its process'
      return `leads with a stalled ${event.why === 'disk' ? 'disk' : 'state machine'}`
    case 'entries-appended':
      return event.from === event.last.index
        ? `appended ${formatPosition(event.last)}`
        : `appended ${event.from} to ${formatPosition(event.last)}`
    case 'entries-truncated':
      return `truncated its log from ${event.from} on`
    case 'entries-committed':
      return `committed up to ${event.index}`
    case 'entries-applied':
      return `applied up to ${event.index}`
    case 'message-sent':
      return `sent ${event.message} to ${event.to}`
    case 'message-received':
      return `received ${event.message} from ${event.from}`
    case 'message-ignored':
      return `ignored ${event.message} from ${event.from}: ${event.why}`
    case 'membership-changed':
      return `uses the membership ${formatMembership(event.membership)}`
    case 'snapshot-taken':
      return `took a snapshot up to ${formatPosition(event.position)}`
    case 'snapshot-installed':
      return `replaced its log by a snapshot up to ${formatPosition(event.position)}`
    case 'snapshot-send-failed':
      return `failed to send a snapshot to ${event.peer}: ${String(event.cause)}`
    case 'peer-fell-behind':
      return `stopped retaining its log for ${event.peer} after ${event.limitBytes} bytes of writes`
    case 'peer-is-foreign':
      return `learned that ${event.peer} belongs to another cluster`
    case 'node-removed':
      return `learned that it was removed at ${event.index}`
    case 'node-failed':
      return `failed: ${String(event.cause)}`
  }
}

/** High-volume event types, which are emitted for every command. */
const PER_COMMAND: readonly (RaftEvent | TransportEvent)['type'][] = [
  'message-sent',
  'message-received',
  'entries-appended',
  'entries-committed',
  'entries-applied',
]

/**
 * A trace for a node or a transport, which logs one line per event to the console. Events that occur
 * with every command are logged only with `{ everything: true }`.
 *
 * @example
 * await using node = await startNode({ ...nodeOptions, trace: consoleTrace() })
 * // b campaigns at term 2
 * // b became leader at term 2
 */
export function consoleTrace(
  options: { readonly everything?: boolean | undefined } = {},
): (event: RaftEvent | TransportEvent) => void {
  checkOptionNames('consoleTrace', options, ['everything'])
  const { everything = false } = options
  return (event) => {
    // eslint-disable-next-line no-console -- this function logs to the console
    if (everything || !PER_COMMAND.includes(event.type)) console.log(describeEvent(event))
  }
}
