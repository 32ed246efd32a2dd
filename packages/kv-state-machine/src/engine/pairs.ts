import { recognizeCopies } from '@coracle/raft-core'
import type { MaybePromise, Task } from '../tasks/task.ts'
import type { KeyValue } from './key-value.ts'

/** Key-value pairs that are read lazily; an array is a valid implementation. */
export interface Pairs extends Iterable<KeyValue> {
  readonly length: number
}

/** Thrown when reading a lazily loaded result ({@link Pairs}) that has expired. */
export class PairsGoneError extends Error {
  static {
    recognizeCopies(this, 'PairsGoneError')
  }

  override readonly name = 'PairsGoneError'
}

/**
 * Key-value pairs that have been located but not yet loaded. Iteration performs blocking disk
 * reads; use `fetchAll` or `batches` to avoid blocking. Reads throw a {@link PairsGoneError} if the
 * result has expired, and propagate I/O errors.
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
   * Prevents deletion of the result's files until the returned function is called. Without this
   * protection, the result can expire after a compaction.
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
