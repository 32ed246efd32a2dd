import type { Membership, Position } from '@coracle/raft-core'
import { encodeMembership } from '@coracle/raft-core/internal'
import { HEALTHY } from '../disk/conditions.ts'
import type { Disk } from '../disk/disk.ts'

interface Founding {
  readonly origin: Position
  readonly founders: Membership
  /** The snapshot of an empty state. */
  readonly chunks: AsyncIterable<Uint8Array>
}

/**
 * Initialises a disk so that its log starts after `origin` instead of at index 1. This lets short
 * simulations test the large indexes and terms of a long-running cluster.
 */
export async function writeOrigin(
  disk: Disk,
  { origin, founders, chunks }: Founding,
): Promise<void> {
  const { conditions } = disk
  disk.conditions = HEALTHY
  const storage = disk.open({ persisted: () => {}, corrupted: () => {} })
  await storage.load()
  await storage.writeSnapshot(
    { position: origin, membership: founders, membershipIndex: 0 },
    chunks,
  )
  const { term } = origin
  const index = origin.index + 1
  await storage.append({
    reset: origin,
    entries: [{ index, term, type: 'membership', data: encodeMembership(founders) }],
    hardState: { term, votedFor: null, commitIndex: index },
  })
  // Avoid `await using`, which throws in browsers without `Symbol.asyncDispose`.
  await storage[Symbol.asyncDispose]()
  disk.conditions = conditions
}
