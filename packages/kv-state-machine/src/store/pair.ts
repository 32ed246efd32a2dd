import { type Environment, RaftError, type Waiting } from '@coracle/raft-core'
import type { KeyValue } from '../commands/types.ts'
import { isPlanned, type Pairs, PairsGoneError } from '../engine/pairs.ts'
import { isBatchEnd } from '../tasks/task.ts'
import type { KvPair } from './contract.ts'

/** Preserve a leading byte order mark. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
const strictDecoder = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true })

/**
 * Copies the bytes, so that callers cannot mutate the state machine and cause replicas to diverge.
 */
export function toPair(kv: KeyValue): KvPair {
  return new Pair(kv)
}

/** Reads a large result in batches, so that it does not delay the node's heartbeats. */
export async function fetchPairs(
  kvs: Pairs,
  environment: Environment,
  { signal }: Waiting,
): Promise<KvPair[]> {
  const pairs: KvPair[] = []
  const pause = (): Promise<void> => new Promise((resolve) => environment.schedule(resolve))
  if (!isPlanned(kvs)) {
    for (const kv of kvs) if (isBatchEnd(pairs.push(toPair(kv)))) await pause()
    return pairs
  }
  let unpin = (): void => {}
  try {
    unpin = kvs.pin()
    for (const batch of kvs.batches()) {
      signal?.throwIfAborted()
      await batch.fetch()
      for (const kv of batch.pairs()) pairs.push(toPair(kv))
      await pause()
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

/** These getters are defined as own enumerable properties, so that `{ ...pair }` includes them. */
const TEXT_GETTERS: PropertyDescriptorMap & ThisType<KeyValue> = {
  keyText: {
    enumerable: true,
    get() {
      return decoder.decode(this.key)
    },
  },
  text: {
    enumerable: true,
    get() {
      return decoder.decode(this.value)
    },
  },
}

class Pair implements KvPair {
  declare readonly keyText: string
  declare readonly text: string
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
    Object.defineProperties(this, TEXT_GETTERS)
  }

  toJSON(): object {
    const { key, value, createRevision, modRevision, version, lease } = this
    const contents = {
      ...toJsonField(key, 'keyText', 'key'),
      ...toJsonField(value, 'text', 'value'),
    }
    return { ...contents, createRevision, modRevision, version, lease: String(lease) }
  }
}

function toJsonField(bytes: Uint8Array, textName: string, base64Name: string): object {
  try {
    return { [textName]: strictDecoder.decode(bytes) }
  } catch {
    return { [base64Name]: btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')) }
  }
}
