import {
  type Message,
  type MessageType,
  type NodeId,
  formatMembership,
  formatPosition,
} from '@coracle/raft-core'

/** Matches messages by sender, receiver and type; null matches all. */
export interface MessageFilter {
  readonly from: NodeId | null
  readonly to: NodeId | null
  readonly type: MessageType | null
}

export const ALL: MessageFilter = Object.freeze({ from: null, to: null, type: null })

export function matches(filter: MessageFilter, { from, to, type }: Message): boolean {
  return (
    (filter.from === null || filter.from === from) &&
    (filter.to === null || filter.to === to) &&
    (filter.type === null || filter.type === type)
  )
}

/** Formats a message as a single line. */
export function describe(message: Message): string {
  return `${message.from} > ${message.to} at term ${message.term}: ${message.type}${contentOf(message)}`
}

function contentOf(message: Message): string {
  switch (message.type) {
    case 'append-entries': {
      const last = message.entries.at(-1)
      const carried = last === undefined ? 'no entries' : `entries up to ${formatPosition(last)}`
      return ` after ${formatPosition(message.prevLog)}, ${carried}, commit ${message.commitIndex}`
    }
    case 'append-entries-reply':
      return message.accepted
        ? ` accepts up to ${message.index}`
        : ` rejects ${message.index}, hint ${formatPosition(message.hint)}`
    case 'commit':
      return ` up to ${message.commitIndex}`
    case 'heartbeat':
      return `, commit ${message.commitIndex}`
    case 'pre-vote-reply':
    case 'request-vote-reply':
      return message.granted ? ' granted' : ' rejected'
    case 'pre-vote':
    case 'request-vote':
      return `, log up to ${formatPosition(message.lastLog)}`
    case 'install-snapshot':
      return ` up to ${formatPosition(message.meta.position)} of ${formatMembership(message.meta.membership)}`
    case 'removed':
      return ` at ${message.index}, members ${formatMembership(message.membership)}`
    case 'read-index':
      return ` ${message.id}`
    case 'read-index-reply':
      return ` ${message.id} at ${message.index}`
    case 'other-cluster':
      return ` ${message.clusterId}`
    case 'moved':
      return ` to ${message.address}`
    case 'heartbeat-reply':
    case 'timeout-now':
    case 'propose':
    case 'propose-reply':
      return ''
  }
}
