/** Lease ids for clients that do not choose one, unlikely to collide between members or requests. */
import type { EtcdId } from '../../protocol/ids.ts'

export interface LeaseIds {
  /** A positive number of 63 bits. */
  next(): bigint
}

const TIME_AND_COUNT_BITS = 48n
const POSITIVE = (1n << 63n) - 1n

/**
 * As in etcd: two bytes of the member's id, then a counter of six bytes. etcd starts the counter at
 * the current time; a random start serves as well, because an id in use is not granted twice.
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
