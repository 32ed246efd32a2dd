import { recognizeCopies } from '@coracle/raft-core'
import type { MaybePromise, Task } from '../tasks/task.ts'
import type { KeyValue } from './key-value.ts'

/** Key-value pairs that are read lazily; an array is a valid implementation. */
export interface Pairs extends Iterable<KeyValue> {
  readonly length: number
}

/** Thrown by {@link Pairs} when their read view has expired. */
export class PairsGoneError extends Error {
  static {
    recognizeCopies(this, 'PairsGoneError')
  }

  override readonly name = 'PairsGoneError'
}

/**
 * Pairs that were found but not fetched. Iterating them blocks while the disk is read; `fetchAll` and
 * `batches` do not. All throw a {@link PairsGoneError} when the result has expired, and the error of
 * the disk if a read fails.
 */
export interface PlannedPairs extends Pairs {
  /** They are few and small enough to be fetched at once. */
  readonly isShort: boolean
  /** Fetches all pairs and keeps them, so that iterating needs no disk. */
  fetchAll(): MaybePromise<readonly KeyValue[]>
  /** The pairs in order, up to about 256 KiB at a time. */
  batches(): Iterable<PairBatch>
  /** The size of all batches when they are encoded, in bytes. Reads no value. */
  measure(): Task<number>
  /**
   * Keeps their files until the returned function is called. Without a pin, pairs expire when they are
   * compacted and their file is removed.
   */
  pin(): () => void
}

export interface PairBatch {
  /** Returns a promise if the disk is slow. Without this call, the other methods block. */
  fetch(): MaybePromise<void>
  pairs(): readonly KeyValue[]
  /** The pairs as the repeated protobuf field of `mvccpb.KeyValue` with this number, from 1 to 15. */
  encode(field: number): Uint8Array
}

/** Whether pairs are {@link PlannedPairs}, and not an array. */
export function isPlanned(pairs: Pairs): pairs is PlannedPairs {
  return 'batches' in pairs
}
