import type { Message } from '../messages.ts'

/**
 * Returns true for message types that carry log entries or commands. Transports send these messages
 * on a separate (bulk) connection, so that they do not delay heartbeats. Even small AppendEntries
 * messages use that connection, because followers reject entries that arrive out of order.
 */
export function isBulkMessage(message: Message): boolean {
  return message.type === 'append-entries' || (message.type === 'propose' && !message.urgent)
}
