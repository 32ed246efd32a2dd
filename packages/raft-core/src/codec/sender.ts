/** Detects a transport that does not restore the node IDs, which the message codec omits. */
import type { Message } from '../messages.ts'

export const MISSING_SENDER: string =
  'the transport delivered a message without a sender, which was dropped. It must set `from` and ' +
  '`to`, for example with decodeMessage(bytes, { from, to })'

export function hasSender(message: Message): boolean {
  return typeof message.from === 'string'
}
