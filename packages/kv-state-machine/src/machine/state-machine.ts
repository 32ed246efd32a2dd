import type { Command } from '@coracle/raft-core'
import {
  checkFunction,
  checkMethods,
  checkObject,
  checkOptional,
  warnUnknownOptions,
} from '@coracle/raft-core/checks'
import { type Access, accessOf } from '../auth/auth-access.ts'
import { AuthObservers } from '../auth/auth-commands.ts'
import { AuthStore } from '../auth/auth-store.ts'
import { BytePool } from '../bytes/byte-pool.ts'
import {
  byMemberId,
  type ClusterState,
  EMPTY_CLUSTER,
  findMember,
} from '../cluster/cluster-state.ts'
import { requireLease } from '../commands/arguments.ts'
import type { AuthObserver, Identity } from '../commands/auth-types.ts'
import type { RangeInit, TxnInit } from '../commands/inits.ts'
import type {
  Alarm,
  KvFailure,
  KvResult,
  Lease,
  MemberAttributes,
  RangeResult,
  TxnResult,
} from '../commands/types.ts'
import type { Checkpoints } from '../engine/checkpoint/checkpoints.ts'
import type { Disk } from '../engine/files/disk.ts'
import { byId } from '../engine/index/leases.ts'
import { toBytes } from '../engine/key.ts'
import { Pins, type Unpin } from '../engine/log/pins.ts'
import { Counts } from '../engine/mvcc/counts.ts'
import { Store, type SweepLimits } from '../engine/mvcc/store.ts'
import { SEGMENT_BYTES } from '../engine/sizes.ts'
import { ReturnedPairs } from '../kv/returned-pairs.ts'
import { type LeaseObserver, LeaseObservers } from '../lease/lease-commands.ts'
import type { KvContents } from '../snapshot/contents.ts'
import type { KvHash } from '../snapshot/hash.ts'
import { type KvState, readSnapshot } from '../snapshot/snapshot-codec.ts'
import type { Run } from '../tasks/run.ts'
import { type EventLoop, type IoScheduler, synchronous, taskScheduler } from '../tasks/scheduler.ts'
import { finish, pause, type Task } from '../tasks/task.ts'
import { WatchHub } from '../watch/watch-hub.ts'
import type { WatchCounts, WatchStream, WatchStreamOptions } from '../watch/watch.ts'
import { Applier } from './applier.ts'
import type { KvStateMachine, KvStateMachineOptions } from './contract.ts'
import { cooperative, type CooperativeKvStateMachine } from './cooperative-state-machine.ts'
import { allPairs, Reads } from './reads.ts'
import { type WorkObserver, WorkObservers } from './work-observers.ts'

/** Creates an in-memory key-value store with etcd's semantics. */
export function kvStateMachine(options: KvStateMachineOptions = {}): KvStateMachine {
  const machine = new KvMachine(options)
  warnUnknownOptions('kvStateMachine', options, MACHINE_OPTIONS)
  return machine
}

export const MACHINE_OPTIONS: readonly (keyof KvStateMachineOptions)[] = [
  'sweepAtOnce',
  'sweepPerCommand',
  'replayPerTurn',
  'replayBatchBytes',
  'maxHeldBytes',
  'segmentBytes',
  'eventLoop',
  'deferValues',
  'stopAtUnknownCommand',
]

/** Throws a RangeError if any option is not an integer or is below the given minimum. */
export function checkInteger(options: Readonly<Record<string, number>>, least: number): void {
  for (const [name, value] of Object.entries(options)) {
    if (!Number.isInteger(value) || value < least) {
      throw new RangeError(`${name} must be an integer of at least ${least}: ${value}`)
    }
  }
}

/** Batch size for background compaction, as a multiple of `sweepPerCommand`. */
const SWEEPS_PER_BATCH = 32

const pool = new BytePool()

/** The key-value state machine, shared by the in-memory and on-disk variants. */
export class KvMachine implements KvStateMachine {
  readonly durableIndex = 0
  readonly counts: Counts = new Counts()
  readonly #pace: SweepLimits
  readonly #segmentBytes: number
  #store: Store
  cluster: ClusterState = EMPTY_CLUSTER
  readonly #leaseObservers = new LeaseObservers()
  #auth = new AuthStore()
  readonly #authObservers = new AuthObservers()
  readonly #workObservers = new WorkObservers()
  readonly #watches: WatchHub
  readonly #reads: Reads
  readonly #returned: ReturnedPairs
  readonly #applier: Applier
  readonly #pins: Pins
  readonly disk: Disk | undefined
  /** Scheduler for background work. */
  scheduler: IoScheduler
  readonly #hasEventLoop: boolean
  #isAttached = false

  constructor(options: KvStateMachineOptions, files?: Pick<Checkpoints, 'disk' | 'pins'>) {
    checkObject('options', options)
    checkOptional(options, { deferValues: 'boolean', stopAtUnknownCommand: 'boolean' })
    const { sweepAtOnce = 10_000, sweepPerCommand = 16 } = options
    const { replayPerTurn = 1_000, replayBatchBytes = 256 * 1024 } = options
    const { maxHeldBytes = 256 << 20, segmentBytes = SEGMENT_BYTES } = options
    checkInteger({ sweepAtOnce, maxHeldBytes }, 0)
    checkInteger({ sweepPerCommand, replayPerTurn, replayBatchBytes, segmentBytes }, 1)
    const { eventLoop, deferValues = false, stopAtUnknownCommand } = options
    if (eventLoop !== undefined) checkMethods('eventLoop', eventLoop, ['now', 'schedule'])
    this.#hasEventLoop = eventLoop !== undefined
    this.scheduler = eventLoop === undefined ? synchronous : taskScheduler(eventLoop)
    this.disk = files?.disk
    this.#pins = files?.pins ?? new Pins()
    this.#segmentBytes = segmentBytes
    this.#pace = { atOnce: sweepAtOnce, perCommand: sweepPerCommand }
    this.#store = this.emptyStore()
    const replayLimits = { changesPerTurn: replayPerTurn, batchBytes: replayBatchBytes }
    this.#watches = new WatchHub(this.#store, replayLimits)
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
    const parts = {
      watches: this.#watches,
      reads: this.#reads,
      returned: this.#returned,
      leaseObservers: this.#leaseObservers,
      authObservers: this.#authObservers,
      workObservers: this.#workObservers,
    }
    this.#applier = new Applier(this, parts, { stopAtUnknownCommand })
  }

  attach(): () => void {
    if (this.#isAttached)
      throw new TypeError(
        'this state machine was already passed to a node, so its commands would be applied twice; ' +
          'nothing was changed. Create a new state machine for each node and each restart',
      )
    this.#isAttached = true
    return () => (this.#isAttached = false)
  }

  stopAtUnknownCommandByDefault(): void {
    this.#applier.stopAtUnknownCommand ??= true
  }

  /** The current state. Do not read it while a command is partially applied. */
  get state(): KvState {
    return { store: this.#store, cluster: this.cluster, auth: this.#auth }
  }

  get commandInProgress(): Promise<void> | null {
    return this.#applier.commandInProgress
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
      const outcome = this.#applier.apply(command)
      const result = 'type' in outcome ? outcome : finish(outcome)
      if (this.#watches.hasWork) finish(this.#watches.publishDelayed(this.#store.revision))
      return result
    })
  }

  #beforeCommands(): void {
    this.disk?.checkWritable()
    this.takeResultPins()()
  }

  /**
   * Returns a function that releases the files held by lazily loaded command results. These files
   * are kept until the next `apply` call or checkpoint.
   */
  takeResultPins(): Unpin {
    return this.#returned.takePins()
  }

  range(request: RangeInit): RangeResult | KvFailure {
    return finish(this.#reads.range(request, allPairs))
  }

  readTxn(request: TxnInit): TxnResult | KvFailure {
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
    const cooperativeMachine = cooperative(
      {
        ...this.#reads.tasks(scheduler),
        apply: (command) => this.#applier.apply(command),
        changes: () => this.#store.end,
        restore: (chunks) => this.#restore(chunks, scheduler),
      },
      scheduler,
    )
    return {
      ...cooperativeMachine,
      attach: () => this.attach(),
      apply: (commands) => {
        this.#beforeCommands()
        return cooperativeMachine.apply(commands)
      },
      finishCompaction: () => this.finishCompaction(),
    }
  }

  async finishCompaction(): Promise<void> {
    await this.finishSweep()
    await this.#reads.compactionHashes.computed()
  }

  /** Finishes the pending compaction work. Commands can run between batches. */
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
    return [...this.cluster.members.values()].sort(byMemberId)
  }

  member(id: string): MemberAttributes | null {
    return findMember(this.cluster, id)
  }

  alarms(): readonly Alarm[] {
    return this.cluster.alarms
  }

  get downgradeTarget(): string {
    return this.cluster.downgradeTarget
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
    return finish(this.#store.leases.keysInOrder(id)).map((key) => toBytes(key, pool))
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

  /** Expires all lazily loaded results and cancels background hashing. */
  endReads(): void {
    this.takeResultPins()()
    this.#reads.expireAll()
  }

  /** Replaces the entire state, for example after loading a snapshot. */
  replaceState({ store, cluster, auth }: KvState): void {
    this.endReads()
    this.#store = store
    this.cluster = cluster
    this.#auth = auth
    this.#leaseObservers.restored()
    // Discard cached tokens. The snapshot determines which tokens are valid.
    this.#authObservers.reset()
    this.#watches.replaceStore(store)
  }

  /**
   * Loads a snapshot into a new store. The current store keeps serving requests in the meantime.
   */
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
}
