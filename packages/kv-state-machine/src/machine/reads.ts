import type { AuthStore } from '../auth/auth-store.ts'
import { BATCH_SIZE } from '../tasks/batch-size.ts'
import type { ClusterState } from '../cluster/cluster-state.ts'
import type { KvChange, KvContents } from '../snapshot/contents.ts'
import type { KvState } from '../snapshot/snapshot-codec.ts'
import { heldFor, holding } from './holding.ts'
import { failure } from '../commands/failure.ts'
import { contentsOf, encodeState, freezeState, type FrozenState } from '../snapshot/frozen-state.ts'
import { MAX_HASHED_BYTES } from '../engine/sizes.ts'
import type { LogView } from '../engine/log/change-log.ts'
import { countedSnapshot, Counts } from '../engine/mvcc/counts.ts'
import {
  completeHash,
  hashChanges,
  hashRecentChanges,
  hashStore,
  type KvHash,
} from '../snapshot/hash.ts'
import { inspect } from '../kv/inspection.ts'
import { ReadViews } from '../engine/mvcc/read-views.ts'
import type { RangeReading, StateMachineTasks, TxnReading } from './cooperative-state-machine.ts'
import { CompactionHashes } from '../snapshot/compaction-hashes.ts'
import { checkRevision, findRange, pairsAt, readRange } from '../kv/range.ts'
import type { Readable } from '../engine/mvcc/reading.ts'
import type { HistoryView, KeysView, Store, StoreView } from '../engine/mvcc/store.ts'
import { isReadOnly, readTxn, type TxnOf } from '../kv/txn.ts'
import { finish, runBatch, type Task, type TaskScheduler, waitFor } from '../tasks/task.ts'
import type {
  KvFailure,
  RangeRequest,
  RangeResult,
  TxnRequest,
  TxnResult,
} from '../commands/types.ts'
import type { KvWork, WorkObservers } from './work-observers.ts'

const RANGE: KvWork = { type: 'range' }

/** Prevents the removal of files that a frozen view refers to, until the returned function is called. */
export type HoldFiles = (log: LogView) => () => void

/** The state that commands change. */
interface Machine {
  readonly store: Store
  readonly state: KvState
  readonly counts: Counts
  readonly auth: AuthStore
  /** As in `state`, but without the tokens. */
  readonly cluster: ClusterState
}

/** All that reads the state without a command: ranges, hashes and snapshots, each of one revision. */
export class Reads {
  readonly #machine: Machine
  readonly #workObservers: WorkObservers
  readonly #holdFiles: HoldFiles
  readonly #readViews: ReadViews
  /** Null without cooperative scheduling, which computes these hashes. */
  #compactionHashes: CompactionHashes | null = null
  /** The state before the current command, while a large one is executed in batches. */
  #isolatedView: (StoreView & KeysView) | null = null

  constructor(
    machine: Machine,
    parts: {
      readonly observers: WorkObservers
      readonly holdFiles: HoldFiles
      readonly maxHeldBytes: number
    },
  ) {
    this.#machine = machine
    this.#workObservers = parts.observers
    this.#holdFiles = parts.holdFiles
    this.#readViews = new ReadViews(parts.maxHeldBytes, () => machine.store.log)
  }

  /** What readers see. */
  get visible(): Readable & { readonly revision: number } {
    return this.#isolatedView ?? this.#machine.store
  }

  get isIsolated(): boolean {
    return this.#isolatedView !== null
  }

  /** Readers see the current state until the returned function is called. */
  isolate(): () => void {
    this.#isolatedView = { ...this.#machine.store.freeze(), ...this.#machine.store.freezeKeys() }
    const release = this.#holdFiles(this.#isolatedView.log)
    return () => {
      this.#isolatedView = null
      release()
    }
  }

  /** Ends the results that retain too much compacted data. */
  expireOldest(): void {
    this.#readViews.expireOldest(this.#machine.store.releasedBytes)
  }

  /** Call when the state is replaced. */
  expireAll(): void {
    this.#readViews.expireOldest(Infinity)
    this.#compactionHashes?.clear()
  }

  tasks(scheduler: TaskScheduler): Omit<StateMachineTasks, 'apply' | 'changes' | 'restore'> {
    this.#compactionHashes ??= new CompactionHashes(scheduler)
    return {
      range: (request) => this.#rangeTask(request),
      readTxn: (request) => this.#readTxnTask(request),
      hash: () => this.hash(),
      hashKv: (revision) => this.hashKv(revision),
      compactionHash: (revision) => this.#compactionHash(revision, scheduler),
      snapshot: () => this.snapshot(scheduler),
      contents: () => this.contents(scheduler),
      inspect: () => inspect(this.#freezeKeys(), scheduler),
    }
  }

  range(request: RangeRequest): RangeResult | KvFailure {
    const done = this.#workObservers.begin(RANGE)
    const result = finish(this.#range(request))
    done(result.type !== 'failure')
    return result
  }

  *#range(request: RangeRequest): Task<RangeResult | KvFailure> {
    this.#machine.counts.ranges += 1
    this.#machine.counts.endTxn()
    const readable = this.visible
    const code = checkRevision(readable, request.revision)
    return code === null ? yield* readRange(readable, request) : failure(code)
  }

  readTxn(request: TxnRequest): TxnResult | KvFailure {
    return finish(this.#readTxn(request))
  }

  *#readTxn(request: TxnRequest): Task<TxnOf<RangeResult> | KvFailure> {
    if (!isReadOnly(request)) throw new TypeError('not a read-only transaction')
    const { counts } = this.#machine
    const readable = this.visible
    const result = yield* readTxn(readable, counts, request, (range) => readRange(readable, range))
    counts.endTxn()
    return result
  }

  /**
   * Most ranges fit in one batch. Larger ones read from a frozen view, because the store changes
   * between the batches, and produce their pairs lazily, because there may be millions.
   */
  *#rangeTask(request: RangeRequest): Task<RangeReading | KvFailure> {
    const done = this.#workObservers.begin(RANGE)
    const range = this.#range(request)
    const first = runBatch(range)
    let result: RangeReading | KvFailure
    if (first === null) result = yield* this.#held(this.#reading()(request))
    else if ('result' in first) result = first.result
    else result = yield* this.#held(after(first, range))
    done(result.type !== 'failure')
    return result
  }

  *#readTxnTask(request: TxnRequest): Task<TxnReading | KvFailure> {
    const first = runBatch(this.#readTxn(request))
    if (first !== null && 'result' in first) return first.result
    const view = this.#freezeKeys()
    return yield* this.#held(readTxn(view, new Counts(), request, this.#reading(view)))
  }

  #reading(view: KeysView = this.#freezeKeys()): (request: RangeRequest) => Task<RangeReading> {
    const readView = this.#readViews.open(view.log, this.#machine.store.releasedBytes)
    return function* read(request) {
      const { refs, more, count } = yield* findRange(view, request)
      const kvs =
        refs.length < BATCH_SIZE
          ? yield* pairsAt(view, refs, request.keysOnly)
          : readView.pairs(refs, request.keysOnly)
      return { type: 'range', kvs, more, count, revision: view.revision }
    }
  }

  #freezeKeys(): KeysView {
    return this.#isolatedView ?? this.#machine.store.freezeKeys()
  }

  #freezeHistory(): HistoryView {
    return this.#isolatedView ?? this.#machine.store.freezeHistory()
  }

  hash(): Task<number> {
    const view = this.#isolatedView ?? this.#machine.store.freeze()
    return this.#held(hashStore(view, this.#machine.cluster, this.#machine.auth.freeze()))
  }

  *hashKv(revision: number): Task<KvHash | KvFailure> {
    const code = checkRevision(this.visible, revision)
    if (code !== null) return failure(code)
    return yield* this.#held(hashChanges(this.#freezeHistory(), revision))
  }

  async #compactionHash(revision: number, scheduler: TaskScheduler): Promise<KvHash | null> {
    const hash = (await this.#compactionHashes?.get(revision)) ?? null
    if (hash?.type === 'recent-hash')
      return await scheduler.run(this.#held(completeHash(hash, this.#freezeHistory())))
    return hash === null ? null : { ...hash, revision: this.visible.revision }
  }

  hashBeforeCompaction(revision: number): void {
    const { store } = this.#machine
    const isLarge = store.sizeInUse > MAX_HASHED_BYTES
    // The hashes of recent changes cannot be completed after this compaction.
    if (isLarge) this.#compactionHashes?.clear()
    const hash = isLarge ? hashRecentChanges : hashChanges
    // A request for the hash of revision 0 means the latest revision, so none is stored.
    if (revision > 0)
      this.#compactionHashes?.add(revision, this.#held(hash(store.freezeHistory(), revision)))
  }

  snapshot(scheduler: TaskScheduler): AsyncIterable<Uint8Array> {
    const state = this.#freeze()
    const chunks = holding(encodeState(state, scheduler), this.#holdFiles(state.view.log))
    return countedSnapshot(this.#machine.counts, chunks)
  }

  contents(scheduler: TaskScheduler): KvContents {
    const state = this.#freeze()
    const hold = (): (() => void) => this.#holdFiles(state.view.log)
    const contents = contentsOf(state, scheduler)
    const changes = (): AsyncIterable<readonly KvChange[]> =>
      countedSnapshot(this.#machine.counts, holding(contents.changes(), hold()))
    return heldFor({ ...contents, changes }, hold())
  }

  #freeze(): FrozenState {
    const { state } = this.#machine
    const view = this.#isolatedView
    return view === null ? freezeState(state) : { ...state, view, auth: state.auth.freeze() }
  }

  /** Runs a task that reads a view that was frozen just now. */
  *#held<Result>(task: Task<Result>): Task<Result> {
    const release = this.#holdFiles(this.#isolatedView?.log ?? this.#machine.store.freezeLog())
    try {
      return yield* task
    } finally {
      release()
    }
  }
}

/** Continues a task that waits. */
function* after<Result>(wait: Promise<void>, task: Task<Result>): Task<Result> {
  yield* waitFor(() => wait)
  return yield* task
}
