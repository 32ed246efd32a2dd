import type { Transport } from '../../contracts/transport.ts'
import type { NodeOptions } from '../../options.ts'

/** Lowers the size limits if necessary. An entry that cannot be sent would block all later ones. */
export function fitTransport(
  options: NodeOptions,
  { maxMessageBytes: limit }: Transport,
): NodeOptions {
  if (limit === undefined) return options
  const headerBytes = Math.min(Math.floor(limit / 8), 1024)
  return {
    ...options,
    maxCommandBytes: Math.min(options.maxCommandBytes, limit - headerBytes),
    maxMessageBytes: Math.min(options.maxMessageBytes, Math.ceil(limit / 2)),
  }
}
