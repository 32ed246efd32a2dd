/** Generates lease ids that are unlikely to collide across members or requests. */
import type { EtcdId } from '../../protocol/ids.ts'

export interface LeaseIds {
  /** Returns a positive 63-bit id. */
  next(): bigint
}

const TIME_AND_COUNT_BITS = 48n
const POSITIVE = (1n << 63n) - 1n

/**
 * Creates a lease id generator. As in etcd, an id consists of two bytes of the member id and a
 * six-byte counter. Unlike in etcd, the counter starts at a random value. Collisions are harmless,
 * because the grant is retried with a new id.
 */
export function leaseIds(member: EtcdId, random: () => number): LeaseIds {
  const prefix = (member & 0xffffn) << TIME_AND_COUNT_BITS
  let count = BigInt(Math.floor(random() * 2 ** 40)) << 8n
  return {
    next() {
      count = BigInt.asUintN(Number(TIME_AND_COUNT_BITS), count + 1n)
      const id = (prefix | count) & POSITIVE
      return id === 0n ? this.next() : id
    },
  }
}
