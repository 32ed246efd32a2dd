import type { Message } from '../messages.ts'

/**
 * Whether the message belongs on the bulk connection. Routing is by type rather than size, because
 * a small AppendEntries that overtook a large one would be rejected.
 *
 * @internal
 */
export function isBulkMessage({ type }: Message): boolean {
  return type === 'append-entries' || type === 'propose'
}
