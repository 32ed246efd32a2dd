import { type Environment, RaftError, type Waiting } from '@coracle/raft-core'
import type { KeyValue } from '../commands/types.ts'
import { isPlanned, type Pairs, PairsGoneError } from '../engine/pairs.ts'
import { isBatchEnd } from '../tasks/task.ts'
import type { KvPair } from './contract.ts'
import { nextIteration } from './timers.ts'

/** Preserve a leading byte order mark. */
const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
const strictDecoder = new TextDecoder('utf-8', { ignoreBOM: true, fatal: true })

/**
 * Copies the bytes, so that callers cannot mutate the state machine and cause replicas to diverge.
 */
export function toPair(kv: KeyValue): KvPair {
  return new Pair(kv)
}

/** Returns the pair that a watch would report for a deleted key. */
export function toDeletedPair(key: Uint8Array, modRevision: number): KvPair {
  const value = new Uint8Array(0)
  return new Pair({ key, value, createRevision: 0, modRevision, version: 0, lease: 0n })
}

/** Converts a key to a string losslessly, unlike `keyText`. */
export function nameOf({ key }: KvPair): string {
  const toUnit = (byte: number): string => String.fromCharCode(byte > 0x7f ? 0xdc00 + byte : byte)
  return tryDecode(key) ?? Array.from(key, toUnit).join('')
}

/** Reads a large result in batches, so that it does not delay the node's heartbeats. */
export async function fetchPairs(
  kvs: Pairs,
  environment: Environment,
  { signal }: Waiting,
): Promise<KvPair[]> {
  const pairs: KvPair[] = []
  if (!isPlanned(kvs)) {
    for (const kv of kvs) if (isBatchEnd(pairs.push(toPair(kv)))) await nextIteration(environment)
    return pairs
  }
  let unpin = (): void => {}
  try {
    unpin = kvs.pin()
    for (const batch of kvs.batches()) {
      signal?.throwIfAborted()
      await batch.fetch()
      for (const kv of batch.pairs()) pairs.push(toPair(kv))
      await nextIteration(environment)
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
    const toBase64 = (bytes: Uint8Array): string =>
      btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))
    return { ...toPrintable(this, toBase64), lease: String(this.lease) }
  }

  /** Makes `console.log` print strings instead of byte arrays and `[Getter]`. */
  [Symbol.for('nodejs.util.inspect.custom')](): object {
    return toPrintable(this, (bytes) => bytes)
  }
}

function toPrintable(pair: KeyValue, formatBytes: (bytes: Uint8Array) => unknown): object {
  const { key, value, createRevision, modRevision, version, lease } = pair
  const [keyText, text] = [tryDecode(key), tryDecode(value)]
  return {
    ...(keyText === null ? { key: formatBytes(key) } : { keyText }),
    ...(text === null ? { value: formatBytes(value) } : { text }),
    createRevision,
    modRevision,
    version,
    lease,
  }
}

/** Returns null if the bytes are not valid UTF-8. */
function tryDecode(bytes: Uint8Array): string | null {
  try {
    return strictDecoder.decode(bytes)
  } catch {
    return null
  }
}
