import type { ReadOptions, RunningNode } from '@coracle/raft-core'
import { AbortScope } from '@coracle/raft-core/internal'
import { encodeBackup } from '../data/backup-format.ts'
import { LazyStream } from './lazy-stream.ts'
import type { MemberContext } from './context.ts'

/** Streams the node's backup in this package's format. */
export function streamBackup(
  node: RunningNode,
  { settings, presence }: MemberContext,
  options: ReadOptions,
): AsyncIterable<Uint8Array> {
  return new LazyStream(async function* (ended) {
    using scope = new AbortScope(ended, options.signal)
    yield* node.backup({
      ...options,
      signal: scope.signal,
      encode(position, chunks) {
        const { clusterId = 0 } = presence.sender
        return encodeBackup({ name: settings.name, clusterId, ...position }, chunks)
      },
    })
  })
}
