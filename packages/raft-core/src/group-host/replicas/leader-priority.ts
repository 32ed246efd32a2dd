import { crc32 } from '../../codec/crc32.ts'
import type { NodeId } from '../../types.ts'

/**
 * Returns a priority from 1 to 254 that looks random, but is the same at each start. Whichever processes
 * a group has, each is equally likely to rank first (rendezvous hashing).
 */
export function leaderPriorityOf(group: string, process: NodeId): number {
  // A CRC is linear, so the ranks of two processes would be correlated without further mixing.
  let hash = crc32(new TextEncoder().encode(`${group}\0${process}`))
  for (const factor of [0x85_eb_ca_6b, 0xc2_b2_ae_35])
    hash = Math.imul(hash ^ (hash >>> 15), factor)
  return 1 + ((hash >>> 8) % 254)
}
