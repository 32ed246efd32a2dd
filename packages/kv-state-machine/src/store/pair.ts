import { type Environment, RaftError, type Waiting } from '@coracle/raft-core'
import type { KeyValue } from '../commands/types.ts'
import { isPlanned, type Pairs, PairsGoneError } from '../engine/pairs.ts'
import type { KvPair } from './contract.ts'

/** A leading byte order mark is part of the value. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })

/** Copies the bytes: a caller that modified the state machine's memory would make members diverge. */
export function toPair(kv: KeyValue): KvPair {
  return new Pair(kv)
}

/** Reads a large result in batches, so that it does not delay the node's heartbeats. */
export async function fetchPairs(
  kvs: Pairs,
  environment: Environment,
  { signal }: Waiting,
): Promise<KvPair[]> {
  if (!isPlanned(kvs)) return Array.from(kvs, toPair)
  const pairs: KvPair[] = []
  let unpin = (): void => {}
  try {
    unpin = kvs.pin()
    for (const batch of kvs.batches()) {
      signal?.throwIfAborted()
      await batch.fetch()
      for (const kv of batch.pairs()) pairs.push(toPair(kv))
      await new Promise<void>((resolve) => environment.schedule(resolve))
    }
    return pairs
  } catch (cause) {
    if (!(cause instanceof PairsGoneError)) throw cause
    throw new RaftError('UNAVAILABLE', 'a snapshot or compaction interrupted the read: retry it', {
      cause,
    })
  } finally {
    unpin()
  }
}

class Pair implements KvPair {
  readonly key: Uint8Array
  readonly value: Uint8Array
  readonly createRevision: number
  readonly modRevision: number
  readonly version: number
  readonly lease: bigint

  constructor(kv: KeyValue) {
    this.key = new Uint8Array(kv.key)
    this.value = new Uint8Array(kv.value)
    this.createRevision = kv.createRevision
    this.modRevision = kv.modRevision
    this.version = kv.version
    this.lease = kv.lease
  }

  get keyText(): string {
    return decoder.decode(this.key)
  }

  get text(): string {
    return decoder.decode(this.value)
  }
}
