/** Detects data corruption by comparing the members' KV hashes at the same revision. */
import type { KvStateMachine } from '@coracle/kv-state-machine'
import { type Peer, systemEnvironment } from '@coracle/raft-core'
import { splitPeerUrls } from './addresses.ts'
import { type PeerRequestOptions, fetchPeerHash } from './peer-client.ts'

const RESPONSE_TIMEOUT_MS = 5_000
/**
 * The timeout multiplier for peer hash requests. The timeout is extended by `MAX_SLOWDOWN` times
 * the local hashing time, so that peers can finish hashing a large store.
 */
const MAX_SLOWDOWN = 4

/** A member's key-value hash at the compared revision. */
export interface MemberHash {
  readonly id: string
  readonly hash: number
}

export interface Comparison extends Omit<PeerRequestOptions, 'timeoutMs'> {
  readonly stateMachine: KvStateMachine
}

/** The result of comparing member hashes at one revision. */
export interface Findings {
  readonly revision: number
  readonly compactRevision: number
  /** Each member's KV hash. The local member is first. */
  readonly memberHashes: readonly MemberHash[]
  /** Peers that did not respond. */
  readonly silent: readonly string[]
  /** Peers that have not applied the revision yet, or have a different compaction revision. */
  readonly incomparable: readonly string[]
}

/**
 * Fetches the peers' KV hashes at this member's current revision. Returns null if the local hash
 * cannot be computed.
 */
export async function compareWith(
  id: string,
  peers: readonly Peer[],
  { stateMachine, ...requestOptions }: Comparison,
): Promise<Findings | null> {
  const startedAt = performance.now()
  const own = await stateMachine.cooperative(systemEnvironment()).hashKv(0)
  if (own.type === 'failure') return null
  const { hashRevision: revision, compactRevision } = own
  const hashingMs = Math.ceil(performance.now() - startedAt)
  const options = {
    ...requestOptions,
    connectTimeoutMs: RESPONSE_TIMEOUT_MS,
    timeoutMs: RESPONSE_TIMEOUT_MS + MAX_SLOWDOWN * hashingMs,
  }
  const others = peers.filter((peer) => peer.id !== id)
  const answers = await Promise.all(
    others.map(({ address }) => fetchPeerHash(splitPeerUrls(address), revision, options)),
  )
  const memberHashes = [{ id, hash: own.hash }]
  const silent: string[] = []
  const incomparable: string[] = []
  for (const [at, peer] of others.entries()) {
    const theirs = answers[at] ?? null
    if (theirs === null) silent.push(peer.id)
    else if ('refused' in theirs || theirs.compactRevision !== compactRevision)
      incomparable.push(peer.id)
    else memberHashes.push({ id: peer.id, hash: theirs.hash })
  }
  return { revision, compactRevision, memberHashes, silent, incomparable }
}

/**
 * Formats the details needed to identify the corrupted member and reproduce the check with
 * `etcdctl endpoint hashkv`.
 */
export function formatFindings(findings: Findings): string {
  const { revision, compactRevision, memberHashes, silent, incomparable } = findings
  const compacted = compactRevision > 0 ? ` (compacted at ${compactRevision})` : ''
  return [
    `at revision ${revision}${compacted}, ${memberHashes.map(({ id, hash }) => `${id} has hash ${hash}`).join(', ')}`,
    ...(silent.length > 0 ? [`no response from ${silent.join(', ')}`] : []),
    ...(incomparable.length > 0 ? [`no comparable hash from ${incomparable.join(', ')}`] : []),
  ].join('; ')
}

/**
 * Returns the members whose hash differs from the majority hash. If there is no majority, compares
 * against the leader's hash, which must be first in the list.
 */
export function differing(memberHashes: readonly MemberHash[], members: number): readonly string[] {
  const counts = new Map<number, number>()
  for (const { hash } of memberHashes) counts.set(hash, (counts.get(hash) ?? 0) + 1)
  const majority = [...counts].find(([, count]) => count > members / 2)?.[0]
  const expected = majority ?? memberHashes[0]?.hash
  return memberHashes.filter(({ hash }) => hash !== expected).map(({ id }) => id)
}
