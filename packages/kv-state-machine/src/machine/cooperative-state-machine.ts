import type { Command, StateMachine } from '@coracle/raft-core'
import type { RangeInit, TxnInit } from '../commands/inits.ts'
import type { KvFailure, KvResult, RangeResult, TxnResult } from '../commands/types.ts'
import type { KeyValue } from '../engine/key-value.ts'
import type { Pairs } from '../engine/pairs.ts'
import type { KvInspection } from '../kv/inspection.ts'
import type { Lookup } from '../kv/lookup.ts'
import type { DecodedPair } from '../kv/text-lookup.ts'
import type { KvContents } from '../snapshot/contents.ts'
import type { KvHash } from '../snapshot/hash.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import type { IoScheduler } from '../tasks/scheduler.ts'
import {
  type Cancellable,
  type IoTask,
  type MaybePromise,
  pause,
  untilCancelled,
} from '../tasks/task.ts'

/** A point-in-time range result whose key-value pairs may be loaded lazily. */
export interface RangeReading extends Omit<RangeResult, 'kvs'> {
  /** The matching pairs: an array for small results, otherwise {@link PlannedPairs}. */
  readonly kvs: Pairs
}

/** The result of a read-only transaction. */
export interface TxnReading extends Omit<TxnResult, 'results'> {
  readonly results: readonly RangeReading[]
}

/**
 * The state machine with cooperative scheduling. Operations that take more than a few milliseconds
 * yield to the event loop between batches, and return a promise. Commands are isolated: readers do
 * not see a partially applied command, and a read sees a single revision.
 */
export interface CooperativeKvStateMachine extends StateMachine<KvResult> {
  range(request: RangeInit, cancellable?: Cancellable): MaybePromise<RangeReading | KvFailure>
  readTxn(request: TxnInit, cancellable?: Cancellable): MaybePromise<TxnReading | KvFailure>
  /** The keys that are attached to a lease at the time of the call, in order. */
  keysOfLease(id: bigint): MaybePromise<readonly Uint8Array[]>
  hash(cancellable?: Cancellable): MaybePromise<number>
  hashKv(revision: number, cancellable?: Cancellable): MaybePromise<KvHash | KvFailure>
  /**
   * Like {@link hashKv}, but also accepts the revisions of the last ten compactions. As in etcd, a
   * hash is saved at each compaction, so that members can still be compared after some of them have
   * compacted. Stores larger than 64 MiB keep only the latest hash. On a state machine that
   * `startKvStore` runs, hashes are saved from your first call of `cooperative`, or the start of an etcd server.
   */
  hashKvBefore(revision: number, cancellable?: Cancellable): MaybePromise<KvHash | KvFailure>
  /** Returns a point-in-time view of the entire state, for export to other formats. */
  contents(): KvContents
  /** Returns a point-in-time view for inspecting space usage, versions and deletions. */
  readonly inspect?: () => KvInspection
  /**
   * Waits until compacted data has been hashed and physically removed on this member. Equivalent to
   * etcd's `physical` compaction option.
   */
  finishCompaction?(): Promise<void>
  /**
   * Fast path for small reads. Returns null if the caller must fall back to `range`.
   *
   * @internal
   */
  readonly lookUp?: (lookup: Lookup) => MaybePromise<KeyValue[] | null>
  /**
   * Like `lookUp`, but returns keys and values as cached strings. The result for a missing key is
   * undefined. Fails on invalid UTF-8.
   *
   * @internal
   */
  readonly lookUpText?: (lookup: Lookup) => MaybePromise<(DecodedPair | undefined)[] | null>
  /**
   * Like `lookUpText`, but returns only the keys in a range. Performs no disk I/O.
   *
   * @internal
   */
  readonly lookUpKeys?: (lookup: Exclude<Lookup, { keys: unknown }>) => readonly string[] | null
  /**
   * Whether any key starts with the given Latin-1 prefix. Deleted keys count until they are
   * compacted. This method performs no I/O and does not affect read metrics.
   *
   * @internal
   */
  readonly hasPrefix?: (prefix: string) => boolean
}

/** State machine operations, expressed as schedulable tasks. */
export interface StateMachineTasks {
  /** Returns a counter of the keys that commands have changed or visited. */
  progress(): number
  keysOfLease(id: bigint): IoTask<Uint8Array[]>
  apply(command: Command): KvResult | IoTask<KvResult>
  range(request: RangeInit, call: Cancellable | undefined): IoTask<RangeReading | KvFailure>
  readTxn(request: TxnInit, call: Cancellable | undefined): IoTask<TxnReading | KvFailure>
  lookUp(lookup: Lookup): IoTask<KeyValue[] | null>
  lookUpText(lookup: Lookup): IoTask<(DecodedPair | undefined)[] | null>
  lookUpKeys(lookup: Exclude<Lookup, { keys: unknown }>): readonly string[] | null
  hash(): IoTask<number>
  hashKv(revision: number): IoTask<KvHash | KvFailure>
  /**
   * Returns the hash saved when `revision` was compacted, or null if there is none (for example,
   * after a restart).
   */
  compactionHash(revision: number): Promise<KvHash | null>
  snapshot(): AsyncIterable<Uint8Array>
  contents(): KvContents
  inspect(): KvInspection
  hasPrefix(prefix: string): boolean
  restore(chunks: AsyncIterable<Uint8Array>): Promise<void>
}

export function cooperative(
  work: StateMachineTasks,
  scheduler: IoScheduler,
): CooperativeKvStateMachine {
  const run = <Result>(task: IoTask<Result>, cancellable?: Cancellable): MaybePromise<Result> =>
    scheduler.run(cancellable === undefined ? task : untilCancelled(task, cancellable))
  return {
    durableIndex: 0,
    apply: (commands) => applyFrom(0, commands, []),
    snapshot: () => work.snapshot(),
    restore: (chunks) => work.restore(chunks),
    contents: () => work.contents(),
    hasPrefix: (prefix) => work.hasPrefix(prefix),
    inspect: () => work.inspect(),
    range: (request, cancellable) => run(work.range(request, cancellable), cancellable),
    readTxn: (request, cancellable) => run(work.readTxn(request, cancellable), cancellable),
    keysOfLease: (id) => run(work.keysOfLease(id)),
    lookUp: (lookup) => scheduler.run(work.lookUp(lookup)),
    lookUpText: (lookup) => scheduler.run(work.lookUpText(lookup)),
    lookUpKeys: (lookup) => work.lookUpKeys(lookup),
    hash: (cancellable) => run(work.hash(), cancellable),
    hashKv: (revision, cancellable) => run(work.hashKv(revision), cancellable),
    async hashKvBefore(revision, cancellable) {
      return (await work.compactionHash(revision)) ?? run(work.hashKv(revision), cancellable)
    },
  }

  function applyFrom(
    first: number,
    commands: readonly Command[],
    results: KvResult[],
  ): MaybePromise<readonly KvResult[]> {
    const progress = work.progress()
    for (let at = first; at < commands.length; at++) {
      // Yield periodically, because many small commands can also block the event loop.
      if (Math.max(work.progress() - progress, at - first) >= BATCH_SIZE)
        return Promise.resolve(scheduler.run(pause())).then(() => applyFrom(at, commands, results))
      const outcome = work.apply(commands[at] as Command)
      const result = 'type' in outcome ? outcome : scheduler.run(outcome)
      if (result instanceof Promise)
        return result.then((late) => {
          results.push(late)
          return applyFrom(at + 1, commands, results)
        })
      results.push(result)
    }
    return results
  }
}
