import type { Command } from '@coracle/raft-core'
import { CodecError } from '@coracle/raft-core/codec'
import { checkFunction, checkMethods } from '@coracle/raft-core/checks'
import { requireLease } from '../commands/arguments.ts'
import { type Access, accessOf } from '../auth/auth-access.ts'
import { AuthObservers, changeAuth } from '../auth/auth-commands.ts'
import { AuthStore } from '../auth/auth-store.ts'
import { takeTokens, withTokens } from '../auth/token-records.ts'
import { BytePool } from '../bytes/byte-pool.ts'
import {
  changeAlarm,
  type ClusterState,
  EMPTY_CLUSTER,
  errorByAlarm,
  forgetMembers,
  publishMember,
  setDowngrade,
} from '../cluster/cluster-state.ts'
import type { AuthObserver, AuthRequest, Identity } from '../commands/auth-types.ts'
import { decodeCommand, identityOf, MIGRATION } from '../commands/command-codec.ts'
import { failure } from '../commands/failure.ts'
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
  RangeRequest,
  RangeResult,
  TxnRequest,
  TxnResult,
} from '../commands/types.ts'
import type { Checkpoints } from '../engine/checkpoint/checkpoints.ts'
import type { Disk } from '../engine/files/disk.ts'
import { byId } from '../engine/index/leases.ts'
import { bytesOf } from '../engine/key.ts'
import { Pins, type Unpin } from '../engine/log/pins.ts'
import { Counts } from '../engine/mvcc/counts.ts'
import { Store, type SweepPace } from '../engine/mvcc/store.ts'
import { SEGMENT_BYTES } from '../engine/sizes.ts'
import { needsIsolation } from '../kv/isolation.ts'
import { ReturnedPairs } from '../kv/returned-pairs.ts'
import { executeTxn } from '../kv/txn.ts'
import { deleteRange, executePut } from '../kv/writes.ts'
import {
  checkpointLeases,
  grantLease,
  type LeaseObserver,
  LeaseObservers,
  renewLeases,
  revokeLease,
} from '../lease/lease-commands.ts'
import { applyMigration, type MigratingMachine } from '../migration/migration-commands.ts'
import type { KvContents } from '../snapshot/contents.ts'
import type { KvHash } from '../snapshot/hash.ts'
import { type KvState, readSnapshot } from '../snapshot/snapshot-codec.ts'
import type { Run } from '../tasks/run.ts'
import { type EventLoop, type IoScheduler, synchronous, taskScheduler } from '../tasks/scheduler.ts'
import { finish, type IoTask, pause, type Task, withoutPauses } from '../tasks/task.ts'
import { WatchHub } from '../watch/watch-hub.ts'
import type { WatchCounts, WatchStream, WatchStreamOptions } from '../watch/watch.ts'
import type { KvStateMachine, KvStateMachineOptions } from './contract.ts'
import { cooperative, type CooperativeKvStateMachine } from './cooperative-state-machine.ts'
import { allPairs, Reads } from './reads.ts'
import { type WorkObserver, WorkObservers } from './work-observers.ts'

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

/** Files hold the successor of the compacted revision, which must be a safe integer, too. */
const MAX_REVISION = Number.MAX_SAFE_INTEGER - 1
const MAKES_REVISION: ReadonlySet<KvCommand['type']> = new Set([
  'put',
  'delete-range',
  'txn',
  'lease-revoke',
])

/** A batch in the background sweeps as much as this many commands. */
const SWEEPS_PER_BATCH = 32

const pool = new BytePool()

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
  readonly #reads: Reads
  readonly #returned: ReturnedPairs
  readonly #pins: Pins
  readonly disk: Disk | undefined
  /** Runs the work that no call waits for. */
  scheduler: IoScheduler
  readonly #hasEventLoop: boolean
  /** While a command is partly applied, nothing else may change the store. Resolves at its end. */
  commandInProgress: Promise<void> | null = null

  constructor(options: KvStateMachineOptions, files?: Pick<Checkpoints, 'disk' | 'pins'>) {
    const { sweepAtOnce = 10_000, sweepPerCommand = 16 } = options
    const { replayPerTurn = 1_000, replayBatchBytes = 256 * 1024 } = options
    const { maxHeldBytes = 256 << 20, segmentBytes = SEGMENT_BYTES } = options
    checkInteger({ sweepAtOnce, maxHeldBytes }, 0)
    checkInteger({ sweepPerCommand, replayPerTurn, replayBatchBytes, segmentBytes }, 1)
    const { eventLoop, deferValues = false } = options
    this.#hasEventLoop = eventLoop !== undefined
    this.scheduler = eventLoop === undefined ? synchronous : taskScheduler(eventLoop)
    this.disk = files?.disk
    this.#pins = files?.pins ?? new Pins()
    this.#segmentBytes = segmentBytes
    this.#pace = { atOnce: sweepAtOnce, perCommand: sweepPerCommand }
    this.#store = this.emptyStore()
    const replayPace = { changesPerTurn: replayPerTurn, batchBytes: replayBatchBytes }
    this.#watches = new WatchHub(this.#store, replayPace)
    const onBackgroundError = (error: unknown): void => {
      if (files === undefined) throw error
      files.disk.backgroundFailed(error)
    }
    this.#reads = new Reads(this, {
      observers: this.#workObservers,
      onBackgroundError,
      maxHeldBytes,
    })
    this.#returned = new ReturnedPairs(deferValues ? this.#reads.views : null)
  }

  /** The current state, between two commands. */
  get state(): KvState {
    return { store: this.#store, cluster: withTokens(this.#cluster, this.#auth), auth: this.#auth }
  }

  get cluster(): ClusterState {
    return this.#cluster
  }

  get store(): Store {
    return this.#store
  }

  emptyStore(): Store {
    return new Store(this.#pace, this.counts, this.#segmentBytes, this.#pins)
  }

  get revision(): number {
    return this.#reads.visible.revision
  }

  get compactRevision(): number {
    return this.#store.compactRevision
  }

  get keyCount(): number {
    return this.#reads.visible.root.live
  }

  get size(): number {
    return this.#store.size
  }

  get sizeInUse(): number {
    return this.#store.sizeInUse
  }

  apply(commands: readonly Command[]): readonly KvResult[] {
    this.#beforeCommands()
    return commands.map((command) => {
      const outcome = this.#apply(command)
      const result = 'type' in outcome ? outcome : finish(outcome)
      if (this.#watches.hasWork) finish(this.#watches.publishDelayed(this.#store.revision))
      return result
    })
  }

  #beforeCommands(): void {
    this.disk?.checkWritable()
    this.takeResultPins()()
  }

  /** Deferred pairs stay pinned until the next commands, or the end of the next checkpoint. */
  takeResultPins(): Unpin {
    return this.#returned.takePins()
  }

  /** Applies the command, or returns the task that does. */
  #apply(command: Command): KvResult | IoTask<KvResult> {
    if (command.data[0] === MIGRATION) return applyMigration(this.#migrating(command), command.data)
    const decoded = tryDecode(command.data)
    if (decoded === null) return failure('UNKNOWN_COMMAND')
    this.#notifyApplied = this.#workObservers.begin(decoded)
    // Without authentication there is no permission check: this is the fast path of every plain
    // put.
    const error =
      (this.#auth.enabled ? this.#authorize(decoded, command.data) : null) ??
      errorByAlarm(this.#cluster, decoded) ??
      (this.#store.revision >= MAX_REVISION && MAKES_REVISION.has(decoded.type) ? 'NO_SPACE' : null)
    if (error !== null) return this.#complete(failure(error))
    const outcome = this.#execute(decoded, command.index)
    if ('type' in outcome && !this.#returned.areMissing) return this.#complete(outcome)
    // Compaction needs no isolation, since readable data does not change.
    if ('type' in outcome || decoded.type === 'compact') return this.#completeTask(outcome)
    return needsIsolation(this.#store, decoded)
      ? this.#completeTask(this.#isolate(outcome))
      : withoutPauses(this.#completeTask(outcome))
  }

  #migrating(command: Command): MigratingMachine {
    return {
      store: this.#store,
      leaseObserver: this.#leaseObservers,
      cluster: () => this.#cluster,
      setCluster: (cluster) => {
        this.#cluster = cluster
      },
      apply: (data) => this.#apply({ ...command, data }),
    }
  }

  *#completeTask(outcome: KvResult | IoTask<KvResult>): IoTask<KvResult> {
    const result = this.#complete('type' in outcome ? outcome : yield* outcome)
    if (this.#returned.areMissing) yield* this.#returned.fetch()
    return result
  }

  /**
   * Isolation: readers see the state before the command until it is complete, and for good if it
   * fails, which stops the node.
   */
  *#isolate(task: IoTask<KvResult>): IoTask<KvResult> {
    const endIsolation = this.#reads.isolate()
    this.#store.leases.hide()
    let end = (): void => {}
    this.commandInProgress = new Promise((resolve) => (end = resolve))
    try {
      const result = yield* task
      yield* this.#returned.fetch()
      this.#store.commit()
      yield* this.#watches.publishInBatches()
      endIsolation()
      this.#store.leases.show()
      return result
    } finally {
      this.commandInProgress = null
      end()
    }
  }

  /** Makes the changes of a command visible, and notifies watchers and observers. */
  #complete(result: KvResult): KvResult {
    this.counts.endTxn()
    this.#store.commit()
    this.#watches.publish()
    this.#store.sweepSome()
    this.#reads.expireOldest()
    this.#notifyApplied(result.type !== 'failure')
    return result
  }

  range(request: RangeRequest): RangeResult | KvFailure {
    return finish(this.#reads.range(request, allPairs))
  }

  readTxn(request: TxnRequest): TxnResult | KvFailure {
    return finish(this.#reads.readTxn(request, allPairs))
  }

  hash(): number {
    return finish(this.#reads.hash())
  }

  hashKv(revision: number): KvHash | KvFailure {
    return finish(this.#reads.hashKv(revision))
  }

  cooperative(loop: EventLoop): CooperativeKvStateMachine {
    checkMethods('loop', loop, ['now', 'schedule'])
    if (!this.#hasEventLoop) this.scheduler = taskScheduler(loop)
    const { scheduler } = this
    const face = cooperative(
      {
        ...this.#reads.tasks(scheduler),
        apply: (command) => this.#apply(command),
        changes: () => this.#store.end,
        restore: (chunks) => this.#restore(chunks, scheduler),
      },
      scheduler,
    )
    return {
      ...face,
      apply: (commands) => {
        this.#beforeCommands()
        return face.apply(commands)
      },
      finishCompaction: () => this.finishCompaction(),
    }
  }

  async finishCompaction(): Promise<void> {
    await this.finishSweep()
    await this.#reads.compactionHashes.computed()
  }

  /** Sweeps between commands until all that is compacted is marked as dead. */
  async finishSweep({ scheduler = this.scheduler, signal }: Partial<Run> = {}): Promise<void> {
    while (this.#store.isSweeping) {
      await (this.commandInProgress ?? scheduler.run(pause()))
      await scheduler.run(this.#sweep(signal))
    }
  }

  *#sweep(signal: AbortSignal | undefined): Task<void> {
    for (; this.#store.isSweeping && this.commandInProgress === null; yield) {
      signal?.throwIfAborted()
      this.#store.sweepSome(SWEEPS_PER_BATCH)
    }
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
    return this.commandInProgress !== null || this.#store.tidySome()
  }

  leases(): readonly Lease[] {
    return [...this.#store.leases.all()].sort(byId)
  }

  lease(id: bigint): Lease | null {
    requireLease(id)
    return this.#store.leases.get(id)
  }

  keysOfLease(id: bigint): readonly Uint8Array[] {
    requireLease(id)
    return finish(this.#store.leases.keysInOrder(id)).map((key) => bytesOf(key, pool))
  }

  followLeases(observer: LeaseObserver): () => void {
    checkMethods('observer', observer, ['renewed', 'checkpointed', 'ended', 'restored'])
    return this.#leaseObservers.add(observer)
  }

  snapshot(): AsyncIterable<Uint8Array> {
    return this.#reads.snapshot(synchronous)
  }

  contents(): KvContents {
    return this.#reads.contents(synchronous)
  }

  restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    return this.#restore(chunks, synchronous)
  }

  async #restore(chunks: AsyncIterable<Uint8Array>, scheduler: IoScheduler): Promise<void> {
    this.replaceState(await this.readState((store) => readSnapshot(chunks, store, scheduler)))
  }

  /** Expires all results, and cancels the hashes in the background. */
  endReads(): void {
    this.takeResultPins()()
    this.#reads.expireAll()
  }

  /** Switches to another state, such as that of a snapshot. */
  replaceState({ store, cluster, auth }: KvState): void {
    this.endReads()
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

  get auth(): AuthStore {
    return this.#auth
  }

  accessOf(identity: Identity | null): Access {
    return accessOf(this.#auth, this.#store.leases, identity)
  }

  followAuth(observer: AuthObserver): () => void {
    checkMethods('observer', observer, ['authenticated', 'credentialsChanged', 'reset'])
    return this.#authObservers.add(observer)
  }

  followWork(observer: WorkObserver): () => void {
    checkFunction('observer', observer)
    return this.#workObservers.add(observer)
  }

  watchStream(options: WatchStreamOptions): WatchStream {
    checkMethods('options', options, ['schedule'])
    return this.#watches.openStream(options)
  }

  #authorize(command: KvCommand, data: Uint8Array): KvFailure['code'] | null {
    const identity = identityOf(data)
    if (identity === 'member') return null
    return accessOf(this.#auth, this.#store.leases, identity).command(command)
  }

  #execute(command: KvCommand, index: number): KvResult | IoTask<KvResult> {
    switch (command.type) {
      case 'put':
        return executePut(this.#store, command.request, this.#returned)
      case 'delete-range':
        return deleteRange(this.#store, command.request, this.#returned)
      case 'txn':
        return executeTxn(this.#store, command.request, this.#returned)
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

  #changeAlarm(request: AlarmRequest): KvResult {
    const { cluster, changed } = changeAlarm(this.#cluster, request)
    this.#cluster = cluster
    return { type: 'alarm', changed, revision: this.#store.revision }
  }

  *#startNewCluster({ bumpRevision }: NewClusterRequest): IoTask<KvResult> {
    yield* this.#watches.publishDelayed(this.#store.revision)
    if (this.#store.revision + bumpRevision > MAX_REVISION) return failure('FUTURE_REVISION')
    this.#cluster = EMPTY_CLUSTER
    this.#auth.tokens.clear()
    if (bumpRevision > 0) this.#store.skipAhead(bumpRevision)
    return { type: 'new-cluster', revision: this.#store.revision }
  }

  *#compact({ revision }: CompactRequest): IoTask<KvResult> {
    const store = this.#store
    if (revision <= store.compactRevision) return failure('COMPACTED')
    if (revision > store.revision) return failure('FUTURE_REVISION')
    yield* this.#watches.publishDelayed(revision)
    yield* store.finishSweep()
    this.#reads.beginCompaction(revision)
    yield* store.sweepAtOnce()
    // etcd counts a range here: it reads a key to get the revision of its response.
    this.counts.ranges += 1
    return { type: 'compact', revision: store.revision }
  }
}

function tryDecode(bytes: Uint8Array): KvCommand | null {
  try {
    return decodeCommand(bytes)
  } catch (error) {
    if (error instanceof CodecError) return null
    throw error
  }
}
