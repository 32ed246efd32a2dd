/** The 64-bit ids of members and clusters, computed as in etcd. */
import { createHash } from 'node:crypto'
import type { NodeId } from '@coracle/raft-core'
import { checkArray, checkString, wrongType } from '@coracle/raft-core/checks'

/** A member or cluster id: an unsigned 64-bit number, never 0. */
export type EtcdId = bigint

const MAX = (1n << 64n) - 1n

/** Derives an initial member's id deterministically from its peer URLs and the cluster token. */
export function memberId(peerUrls: readonly string[], clusterToken: string): EtcdId {
  checkArray('peerUrls', peerUrls)
  checkString('clusterToken', clusterToken)
  return firstEightBytes([...peerUrls].sort().join('') + clusterToken)
}

/** Derives the cluster id from the ids of the initial members. */
export function clusterId(members: readonly EtcdId[]): EtcdId {
  checkArray('members', members)
  for (const id of members) checkId('a member id', id)
  const bytes = new DataView(new ArrayBuffer(8 * members.length))
  const ascending = [...members].sort((a, b) => (a < b ? -1 : a > b ? 1 : 0))
  for (const [index, id] of ascending.entries()) bytes.setBigUint64(8 * index, id)
  return firstEightBytes(new Uint8Array(bytes.buffer))
}

/**
 * Converts a member id to a Raft node id. The node id is the unpadded lower-case hexadecimal form
 * that etcd prints.
 */
export function nodeIdOf(id: EtcdId): NodeId {
  checkId('a member id', id)
  if (id <= 0n || id > MAX)
    throw new RangeError(`a member id must be between 1 and 2^64 - 1, not ${id}`)
  return id.toString(16)
}

/** Converts a node id to a member id. Throws a RangeError if the format is invalid. */
export function memberIdOf(node: NodeId): EtcdId {
  checkString('a node id', node)
  if (!/^[1-9a-f][0-9a-f]{0,15}$/.test(node))
    throw new RangeError(`not a member id in hexadecimal: ${node}`)
  return BigInt(`0x${node}`)
}

/**
 * Throws a TypeError unless the id is a bigint. A JavaScript number cannot represent most 64-bit
 * ids exactly.
 */
export function checkId(name: string, id: EtcdId): void {
  if (typeof id !== 'bigint') throw wrongType(name, 'a bigint', id)
}

function firstEightBytes(data: string | Uint8Array): EtcdId {
  return createHash('sha1').update(data).digest().readBigUInt64BE(0)
}
