import type { Command, StateMachine } from '@coracle/raft-core'
import { CodecError } from '@coracle/raft-core/codec'
import { type Access, accessOf } from './auth/auth-access.ts'
import { BATCH_SIZE } from './batch-size.ts'
import { AuthObservers, changeAuth } from './auth/auth-commands.ts'
import { AuthStore } from './auth/auth-store.ts'
import type { Auth, AuthObserver, AuthRequest, Identity } from './auth/auth-types.ts'
import { takeTokens, withTokens } from './auth/token-records.ts'
import {
  changeAlarm,
  type ClusterState,
  EMPTY_CLUSTER,
  publishMember,
  errorByAlarm,
  forgetMembers,
  setDowngrade,
} from './cluster-state.ts'
import { decodeCommand, identityOf } from './codec/command-codec.ts'
import type { KvChange, KvContents } from './contents.ts'
import { type KvState, readSnapshot } from './codec/snapshot.ts'
import { heldFor, holding } from './disk/holding.ts'
import { contentsOf, encodeState, freezeState, type FrozenState } from './frozen-state.ts'
import {
  checkpointLeases,
  grantLease,
  type LeaseObserver,
  LeaseObservers,
  renewLeases,
  revokeLease,
} from './lease/lease-commands.ts'
import { byId } from './lease/leases.ts'
import { MAX_HASHED_BYTES, SEGMENT_BYTES } from './sizes.ts'
import type { LogView } from './mvcc/change-log.ts'
import { BytePool } from './mvcc/byte-pool.ts'
import { countedSnapshot, Counts, type KvCounts } from './mvcc/counts.ts'
import {
  completeHash,
  hashChanges,
  hashRecentChanges,
  hashStore,
  type KvHash,
} from './mvcc/hash.ts'
import { ReadViews } from './mvcc/read-views.ts'
import {
  cooperative,
  type CooperativeKvStateMachine,
  type RangeReading,
  type TxnReading,
} from './mvcc/cooperative-state-machine.ts'
import { bytesOf } from './mvcc/key.ts'
import { mayBeLarge } from './mvcc/large-commands.ts'
import { CompactionHashes } from './mvcc/compaction-hashes.ts'
import { checkRevision, deleteRange, findRange, pairsAt, readRange } from './mvcc/range.ts'
import type { Readable } from './mvcc/reading.ts'
import {
  type HistoryView,
  type KeysView,
  Store,
  type StoreView,
  type SweepPace,
} from './mvcc/store.ts'
import {
  checkLease,
  errorOfPut,
  executeTxn,
  isReadOnly,
  put,
  readTxn,
  type TxnOf,
} from './mvcc/txn.ts'
import {
  synchronous,
  type EventLoop,
  finish,
  runBatch,
  type Task,
  type TaskScheduler,
  taskScheduler,
  waitFor,
} from './cooperative-tasks.ts'
import type {
  Alarm,
  AlarmRequest,
  CompactRequest,
  KvCommand,
  KvFailure,
  KvResult,
  Lease,
  MemberAttributes,
  NewClusterRequest,
  PutRequest,
  RangeRequest,
  RangeResult,
  TxnRequest,
  TxnResult,
} from './types.ts'
import { WatchHub } from './watch/watch-hub.ts'
import type { WatchCounts, WatchStream, WatchStreamOptions } from './watch/watch.ts'
import { type KvWork, type WorkObserver, WorkObservers } from './work-observers.ts'

/**
 * The replicated key-value store, with reads that do not go through the log. They see the last
 * applied command; the caller must make sure that this is recent enough (read index).
 */
export interface KvStateMachine extends StateMachine<KvResult> {
  /** The revision of the last change; 1 for a new store. */
  readonly revision: number
  /** The last compacted revision, the lowest that can be read; -1 before the first compaction. */
  readonly compactRevision: number
  /** The number of live keys. */
  readonly keyCount: number
  /** Estimated size of the store in memory and in files, in bytes. */
  readonly size: number
  /** The estimated part of {@link size} that holds readable data. */
  readonly sizeInUse: number
  /** Operation counters of this member since it started. */
  readonly counts: KvCounts

  apply(commands: readonly Command[]): readonly KvResult[]

  /**
   * Reads an interval. Fails with FUTURE_REVISION or COMPACTED. Values are views of the store: do
   * not modify them.
   */
  range(request: RangeRequest): RangeResult | KvFailure
  /**
   * Executes a read-only transaction. Throws a TypeError if a branch contains anything but ranges.
   */
  readTxn(request: TxnRequest): TxnResult | KvFailure
  /** A frozen view of the whole state, for conversion to other formats. */
  contents(): KvContents
  /**
   * A checksum of the whole state: keys, history, members, leases, users. Equal on members that
   * have applied the same commands.
   */
  hash(): number
  /** etcd's HashKV: a checksum of the history up to `revision`, 0 or less for all of it. */
  hashKv(revision: number): KvHash | KvFailure
  /** The published attributes of all members, ordered by id. */
  members(): readonly MemberAttributes[]
  /** The published attributes of a member, or null. */
  member(id: string): MemberAttributes | null
  /** The active alarms, ordered by member. They cause some commands to be rejected. */
  alarms(): readonly Alarm[]
  /** The target version of a downgrade in progress; empty if there is none. */
  readonly downgradeTarget: string
  /**
   * Defragments a small part of the memory after compactions. Returns whether more remains.
   * Readable data does not change.
   */
  tidySome(): boolean
  /** All leases, ordered by id. */
  leases(): readonly Lease[]
  /** The lease with this id, or null. */
  lease(id: bigint): Lease | null
  /** The keys attached to a lease, in order; empty if the lease does not exist. */
  keysOfLease(id: bigint): readonly Uint8Array[]
  /** Subscribes to changes of leases. Returns the function to unsubscribe. */
  followLeases(observer: LeaseObserver): () => void
  /** The numbers of watch streams and watchers, and of watchers that read the history. */
  watchCounts(): WatchCounts
  /** Users and roles. */
  readonly auth: Auth
  /**
   * The permissions of a user (null: not authenticated), evaluated against the state at each call.
   */
  accessOf(identity: Identity | null): Access
  /** Subscribes to changes of authentication tokens. Returns the function to unsubscribe. */
  followAuth(observer: AuthObserver): () => void
  /** Subscribes to the execution of commands and ranges. Returns the function to unsubscribe. */
  followWork(observer: WorkObserver): () => void
  /** Opens a watch stream. Its watchers survive a restore, and end with the stream. */
  watchStream(options: WatchStreamOptions): WatchStream
  /**
   * The same state machine with cooperative scheduling, for a process that shares its event loop:
   * no operation blocks for more than a few milliseconds. `loop` is raft-core's environment, or the
   * part of it that is needed.
   */
  cooperative(loop: EventLoop): CooperativeKvStateMachine
}

/**
 * Compaction responds immediately and frees memory in the background. These options set the pace.
 * They have no other visible effect, so members may use different values.
 */
export interface KvStateMachineOptions {
  /** Changes that a compaction sweeps before it responds. Default 10,000. */
  readonly sweepAtOnce?: number
  /** Changes swept with each later command, at least 1. Default 16. */
  readonly sweepPerCommand?: number
  /**
   * Changes that watchers read from the history in one turn of the event loop, all together.
   * Default 1,000.
   */
  readonly replayPerTurn?: number
  /**
   * Approximate size of a batch of past events, in bytes; a revision is never split. Default 256
   * KiB.
   */
  readonly replayBatchBytes?: number
  /**
   * Results that are still being read retain compacted data. Beyond this many bytes, the oldest of
   * them expire. Default 256 MiB.
   */
  readonly maxHeldBytes?: number
  /** The unit in which the history is allocated and rewritten, in bytes. Default 256 KiB. */
  readonly segmentBytes?: number
}

/** Creates an in-memory key-value store with etcd's semantics. */
export function kvStateMachine(options: KvStateMachineOptions = {}): KvStateMachine {
  return new KvMachine(options)
}

/** Throws a RangeError unless all options are integers of at least `least`. */
export function checkInteger(options: Readonly<Record<string, number>>, least: number): void {
  for (const [name, value] of Object.entries(options)) {
    if (!Number.isInteger(value) || value < least) {
      throw new RangeError(`${name} must be an integer of at least ${least}: ${value}`)
    }
  }
}

const pool = new BytePool()
const RANGE: KvWork = { type: 'range' }

/** Prevents the removal of files that a frozen view refers to, until the returned function is called. */
export type HoldFiles = (log: LogView) => () => void

/** The key-value store, in memory or over files. */
export class KvMachine implements KvStateMachine {
  readonly durableIndex = 0
  readonly counts: Counts = new Counts()
  readonly #pace: SweepPace
  readonly #segmentBytes: number
  #store: Store
  #cluster: ClusterState = EMPTY_CLUSTER
  readonly #leaseObservers = new LeaseObservers()
  #auth = new AuthStore()
  readonly #authObservers = new AuthObservers()
  readonly #workObservers = new WorkObservers()
  /** Notifies the observers when the current command has been applied. */
  #notifyApplied: (succeeded: boolean) => void = () => {}
  readonly #watches: WatchHub
  readonly #readViews: ReadViews
  /** Null without cooperative scheduling, which computes these hashes. */
  #compactionHashes: CompactionHashes | null = null
  /**
   * The state before the current command, which readers see while a large command is executed in
   * batches.
   */
  #isolatedView: (StoreView & KeysView) | null = null
  readonly #holdFiles: HoldFiles

  constructor(options: KvStateMachineOptions, holdFiles: HoldFiles = () => () => {}) {
    const { sweepAtOnce = 10_000, sweepPerCommand = 16 } = options
    const { replayPerTurn = 1_000, replayBatchBytes = 256 * 1024 } = options
    const { maxHeldBytes = 256 << 20, segmentBytes = SEGMENT_BYTES } = options
    checkInteger({ sweepAtOnce, maxHeldBytes }, 0)
    checkInteger({ sweepPerCommand, replayPerTurn, replayBatchBytes, segmentBytes }, 1)
    this.#segmentBytes = segmentBytes
    this.#pace = { atOnce: sweepAtOnce, perCommand: sweepPerCommand }
    this.#readViews = new ReadViews(maxHeldBytes, () => this.#store.log)
    this.#store = this.emptyStore()
    const replayPace = { changesPerTurn: replayPerTurn, batchBytes: replayBatchBytes }
    this.#watches = new WatchHub(this.#store, replayPace)
    this.#holdFiles = holdFiles
  }

  /** The current state, between two commands. */
  get state(): KvState {
    return { store: this.#store, cluster: withTokens(this.#cluster, this.#auth), auth: this.#auth }
  }

  get store(): Store {
    return this.#store
  }

  /** A large command is partly applied: nothing else may change the store. */
  get isWithinCommand(): boolean {
    return this.#isolatedView !== null
  }

  emptyStore(): Store {
    return new Store(this.#pace, this.counts, this.#segmentBytes)
  }

  /** Runs a task that reads a view that was frozen just now. */
  *#held<Result>(task: Task<Result>): Task<Result> {
    const release = this.#holdFiles(this.#isolatedView?.log ?? this.#store.freezeLog())
    try {
      return yield* task
    } finally {
      release()
    }
  }

  get revision(): number {
    return (this.#isolatedView ?? this.#store).revision
  }

  get compactRevision(): number {
    return this.#store.compactRevision
  }

  get keyCount(): number {
    return this.#readable.root.live
  }

  get #readable(): Readable {
    return this.#isolatedView ?? this.#store
  }

  get size(): number {
    return this.#store.size
  }

  get sizeInUse(): number {
    return this.#store.sizeInUse
  }

  apply(commands: readonly Command[]): readonly KvResult[] {
    return commands.map((command) => {
      const outcome = this.#apply(command)
      return 'type' in outcome ? outcome : finish(outcome)
    })
  }

  /** Applies the command, or returns the task that does. */
  #apply(command: Command): KvResult | Task<KvResult> {
    const decoded = tryDecode(command.data)
    if (decoded === null) return failure('UNKNOWN_COMMAND')
    this.#notifyApplied = this.#workObservers.begin(decoded)
    // Without authentication there is no permission check: this is the fast path of every plain
    // put.
    const error =
      (this.#auth.enabled ? this.#authorize(decoded, command.data) : null) ??
      errorByAlarm(this.#cluster, decoded)
    if (error !== null) return this.#complete(failure(error))
    const outcome = this.#execute(decoded, command.index)
    if ('type' in outcome) return this.#complete(outcome)
    // Compaction needs no isolation, since readable data does not change.
    if (decoded.type === 'compact') return this.#completeTask(outcome)
    return mayBeLarge(this.#store, decoded)
      ? this.#completeTask(this.#isolate(outcome))
      : this.#complete(finish(outcome))
  }

  *#completeTask(task: Task<KvResult>): Task<KvResult> {
    return this.#complete(yield* task)
  }

  /** Isolation: readers see the state before the command until it is complete. */
  *#isolate(task: Task<KvResult>): Task<KvResult> {
    this.#isolatedView = { ...this.#store.freeze(), ...this.#store.freezeKeys() }
    const release = this.#holdFiles(this.#isolatedView.log)
    this.#store.leases.hide()
    const result = yield* task
    this.#store.commit()
    // No other command is applied meanwhile, so a compaction cannot remove events before synced
    // watchers get them.
    yield* this.#watches.publishInBatches()
    this.#isolatedView = null
    release()
    this.#store.leases.show()
    return result
  }

  /** Makes the changes of a command visible, and notifies watchers and observers. */
  #complete(result: KvResult): KvResult {
    this.counts.endTxn()
    this.#store.commit()
    this.#watches.publish()
    this.#store.sweepSome()
    this.#readViews.expireOldest(this.#store.releasedBytes)
    this.#notifyApplied(result.type !== 'failure')
    return result
  }

  range(request: RangeRequest): RangeResult | KvFailure {
    const done = this.#workObservers.begin(RANGE)
    const result = finish(this.#range(request))
    done(result.type !== 'failure')
    return result
  }

  *#range(request: RangeRequest): Task<RangeResult | KvFailure> {
    this.counts.ranges += 1
    this.counts.endTxn()
    const readable = this.#readable
    const code = checkRevision(readable, request.revision)
    return code === null ? yield* readRange(readable, request) : failure(code)
  }

  readTxn(request: TxnRequest): TxnResult | KvFailure {
    return finish(this.#readTxn(request))
  }

  *#readTxn(request: TxnRequest): Task<TxnOf<RangeResult> | KvFailure> {
    if (!isReadOnly(request)) throw new TypeError('not a read-only transaction')
    const { counts } = this
    const readable = this.#readable
    const result = yield* readTxn(readable, counts, request, (range) => readRange(readable, range))
    this.counts.endTxn()
    return result
  }

  cooperative(loop: EventLoop): CooperativeKvStateMachine {
    const scheduler = taskScheduler(loop)
    this.#compactionHashes ??= new CompactionHashes(scheduler)
    return cooperative(
      {
        apply: (command) => this.#apply(command),
        changes: () => this.#store.end,
        range: (request) => this.#rangeTask(request),
        readTxn: (request) => this.#readTxnTask(request),
        hash: () => this.#hash(),
        hashKv: (revision) => this.#hashKv(revision),
        compactionHash: (revision) => this.#compactionHash(revision, scheduler),
        snapshot: () => this.#snapshot(scheduler),
        contents: () => this.#contents(scheduler),
        restore: (chunks) => this.#restore(chunks, scheduler),
      },
      scheduler,
    )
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
    const readView = this.#readViews.open(view.log, this.#store.releasedBytes)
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
    return this.#isolatedView ?? this.#store.freezeKeys()
  }

  #freezeHistory(): HistoryView {
    return this.#isolatedView ?? this.#store.freezeHistory()
  }

  hash(): number {
    return finish(this.#hash())
  }

  #hash(): Task<number> {
    const view = this.#isolatedView ?? this.#store.freeze()
    return this.#held(hashStore(view, this.#cluster, this.#auth.freeze()))
  }

  hashKv(revision: number): KvHash | KvFailure {
    return finish(this.#hashKv(revision))
  }

  *#hashKv(revision: number): Task<KvHash | KvFailure> {
    const code = checkRevision(this.#readable, revision)
    if (code !== null) return failure(code)
    return yield* this.#held(hashChanges(this.#freezeHistory(), revision))
  }

  async #compactionHash(revision: number, scheduler: TaskScheduler): Promise<KvHash | null> {
    const hash = (await this.#compactionHashes?.get(revision)) ?? null
    if (hash?.type === 'recent-hash')
      return await scheduler.run(this.#held(completeHash(hash, this.#freezeHistory())))
    return hash === null ? null : { ...hash, revision: this.revision }
  }

  members(): readonly MemberAttributes[] {
    return [...this.#cluster.members.values()].sort((a, b) => (a.id < b.id ? -1 : 1))
  }

  member(id: string): MemberAttributes | null {
    return this.#cluster.members.get(id) ?? null
  }

  alarms(): readonly Alarm[] {
    return this.#cluster.alarms
  }

  get downgradeTarget(): string {
    return this.#cluster.downgradeTarget
  }

  tidySome(): boolean {
    return this.isWithinCommand || this.#store.tidySome()
  }

  leases(): readonly Lease[] {
    return [...this.#store.leases.all()].sort(byId)
  }

  lease(id: bigint): Lease | null {
    return this.#store.leases.get(id)
  }

  keysOfLease(id: bigint): readonly Uint8Array[] {
    return finish(this.#store.leases.keysInOrder(id)).map((key) => bytesOf(key, pool))
  }

  followLeases(observer: LeaseObserver): () => void {
    return this.#leaseObservers.add(observer)
  }

  snapshot(): AsyncIterable<Uint8Array> {
    return this.#snapshot(synchronous)
  }

  #snapshot(scheduler: TaskScheduler): AsyncIterable<Uint8Array> {
    const state = this.#freeze()
    const chunks = holding(encodeState(state, scheduler), this.#holdFiles(state.view.log))
    return countedSnapshot(this.counts, chunks)
  }

  contents(): KvContents {
    return this.#contents(synchronous)
  }

  #contents(scheduler: TaskScheduler): KvContents {
    const state = this.#freeze()
    const hold = (): (() => void) => this.#holdFiles(state.view.log)
    const contents = contentsOf(state, scheduler)
    const changes = (): AsyncIterable<readonly KvChange[]> =>
      countedSnapshot(this.counts, holding(contents.changes(), hold()))
    return heldFor({ ...contents, changes }, hold())
  }

  #freeze(): FrozenState {
    const { state } = this
    const view = this.#isolatedView
    return view === null ? freezeState(state) : { ...state, view, auth: state.auth.freeze() }
  }

  restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#restore(chunks, synchronous)
  }

  async #restore(chunks: AsyncIterable<Uint8Array>, scheduler: TaskScheduler): Promise<void> {
    this.replaceState(await this.readState((store) => readSnapshot(chunks, store, scheduler)))
  }

  /** Switches to another state, such as that of a snapshot. */
  replaceState({ store, cluster, auth }: KvState): void {
    this.#readViews.expireOldest(Infinity)
    this.#compactionHashes?.clear()
    this.#store = store
    this.#cluster = takeTokens(cluster, auth)
    this.#auth = auth
    this.#leaseObservers.restored()
    // The snapshot contains the valid tokens.
    this.#authObservers.reset()
    this.#watches.replaceStore(store)
  }

  /** Reads a snapshot into an empty store. The current state stays in use. */
  async readState(read: (store: Store) => Promise<KvState>): Promise<KvState> {
    this.counts.isRestoring = true
    try {
      return await read(this.emptyStore())
    } finally {
      this.counts.isRestoring = false
    }
  }

  watchCounts(): WatchCounts {
    return this.#watches.counts()
  }

  get auth(): Auth {
    return this.#auth
  }

  accessOf(identity: Identity | null): Access {
    return accessOf(this.#auth, this.#store.leases, identity)
  }

  followAuth(observer: AuthObserver): () => void {
    return this.#authObservers.add(observer)
  }

  followWork(observer: WorkObserver): () => void {
    return this.#workObservers.add(observer)
  }

  watchStream(options: WatchStreamOptions): WatchStream {
    return this.#watches.openStream(options)
  }

  #authorize(command: KvCommand, data: Uint8Array): KvFailure['code'] | null {
    const identity = identityOf(data)
    if (identity === 'member') return null
    return accessOf(this.#auth, this.#store.leases, identity).command(command)
  }

  #execute(command: KvCommand, index: number): KvResult | Task<KvResult> {
    switch (command.type) {
      case 'put':
        return this.#put(command.request)
      case 'delete-range':
        return deleteRange(this.#store, command.request)
      case 'txn':
        return executeTxn(this.#store, command.request)
      case 'compact':
        return this.#compact(command.request)
      case 'publish-member':
        this.#cluster = publishMember(this.#cluster, command.request)
        return { type: 'publish-member', revision: this.#store.revision }
      case 'forget-members':
        this.#cluster = forgetMembers(this.#cluster, command.request)
        return { type: 'forget-members', revision: this.#store.revision }
      case 'alarm':
        return this.#changeAlarm(command.request)
      case 'downgrade':
        this.#cluster = setDowngrade(this.#cluster, command.request)
        return { type: 'downgrade', revision: this.#store.revision }
      case 'new-cluster':
        return this.#startNewCluster(command.request)
      case 'lease-grant':
        return grantLease(this.#store, command.request, this.#leaseObservers)
      case 'lease-revoke':
        return revokeLease(this.#store, command.request, this.#leaseObservers)
      case 'lease-renew':
        return renewLeases(this.#store, command.request, this.#leaseObservers)
      case 'lease-checkpoint':
        return checkpointLeases(this.#store, command.request, this.#leaseObservers)
      case 'auth':
        return this.#changeAuth(command.request, index)
    }
  }

  #changeAuth(request: AuthRequest, index: number): KvResult {
    const outcome = changeAuth(this.#auth, request, { index, observer: this.#authObservers })
    if (outcome.code !== null) return failure(outcome.code)
    return { type: 'auth', token: outcome.token, revision: this.#store.revision }
  }

  /** Checks the lease before the key, as etcd does; in a transaction, etcd checks the key first. */
  #put(request: PutRequest): KvResult {
    const code = checkLease(this.#store, request.lease) ?? errorOfPut(this.#store, request)
    if (code === null) return put(this.#store, request)
    if (code === 'KEY_NOT_FOUND') this.counts.ranges += 1
    return failure(code)
  }

  #changeAlarm(request: AlarmRequest): KvResult {
    const { cluster, changed } = changeAlarm(this.#cluster, request)
    this.#cluster = cluster
    return { type: 'alarm', changed, revision: this.#store.revision }
  }

  #startNewCluster({ bumpRevision }: NewClusterRequest): KvResult {
    if (!Number.isSafeInteger(this.#store.revision + bumpRevision))
      return failure('FUTURE_REVISION')
    this.#cluster = EMPTY_CLUSTER
    this.#auth.tokens.clear()
    if (bumpRevision > 0) this.#store.skipAhead(bumpRevision)
    return { type: 'new-cluster', revision: this.#store.revision }
  }

  *#compact({ revision }: CompactRequest): Task<KvResult> {
    const store = this.#store
    if (revision <= store.compactRevision) return failure('COMPACTED')
    if (revision > store.revision) return failure('FUTURE_REVISION')
    const isLarge = store.sizeInUse > MAX_HASHED_BYTES
    // The hashes of recent changes cannot be completed after this compaction.
    if (isLarge) this.#compactionHashes?.clear()
    const hash = isLarge ? hashRecentChanges : hashChanges
    // A request for the hash of revision 0 means the latest revision, so none is stored.
    if (revision > 0)
      this.#compactionHashes?.add(revision, this.#held(hash(store.freezeHistory(), revision)))
    yield* store.compact(revision)
    // etcd counts a range here: it reads a key to get the revision of its response.
    this.counts.ranges += 1
    return { type: 'compact', revision: store.revision }
  }
}

/** Continues a task that waits. */
function* after<Result>(wait: Promise<void>, task: Task<Result>): Task<Result> {
  yield* waitFor(() => wait)
  return yield* task
}

function tryDecode(bytes: Uint8Array): KvCommand | null {
  try {
    return decodeCommand(bytes)
  } catch (error) {
    if (error instanceof CodecError) return null
    throw error
  }
}

function failure(code: KvFailure['code']): KvFailure {
  return { type: 'failure', code }
}
