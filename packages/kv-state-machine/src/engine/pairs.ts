import { brandClass } from '@coracle/raft-core/internal'
import type { MaybePromise, Task } from '../tasks/task.ts'
import type { KeyValue } from './key-value.ts'

/**
 * An iterable of key-value pairs with a known length. It is either a plain array or a lazily loaded
 * result.
 */
export interface Pairs extends Iterable<KeyValue> {
  readonly length: number
}

/** Thrown when reading a lazily loaded result ({@link Pairs}) that has expired. */
export class PairsGoneError extends Error {
  static {
    brandClass(this, 'PairsGoneError')
  }

  override readonly name = 'PairsGoneError'
}

/**
 * A read result whose key-value pairs are loaded on demand. Iterating over it directly can block on
 * disk reads, so prefer `fetchAll` or `batches`. Loading throws {@link PairsGoneError} if the
 * result has expired, and may also throw I/O errors.
 */
export interface PlannedPairs extends Pairs {
  /** Whether the result is small enough to fetch in one step. */
  readonly isShort: boolean
  /** Fetches and caches all pairs, so that later iteration needs no disk I/O. */
  fetchAll(): MaybePromise<readonly KeyValue[]>
  /** Iterates over the pairs in batches of up to about 256 KiB. */
  batches(): Iterable<PairBatch>
  /** Computes the total encoded size in bytes without reading any values. */
  measure(): Task<number>
  /**
   * Keeps the files that contain this result from being deleted, and returns a function that
   * releases them. An unpinned result can expire after a compaction.
   */
  pin(): () => void
}

export interface PairBatch {
  /**
   * Loads the batch, returning a promise if the read is asynchronous. If this is not called first,
   * the other methods perform blocking reads.
   */
  fetch(): MaybePromise<void>
  pairs(): readonly KeyValue[]
  /**
   * Encodes the batch as a repeated `mvccpb.KeyValue` protobuf field. `field` is the field number,
   * from 1 to 15.
   */
  encode(field: number): Uint8Array
}

/** Type guard that distinguishes {@link PlannedPairs} from a plain array. */
export function isPlanned(pairs: Pairs): pairs is PlannedPairs {
  return 'batches' in pairs
}
