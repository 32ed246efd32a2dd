import type { OpenSnapshot, Transport } from '../../contracts/transport.ts'
import { RaftError } from '../../errors.ts'
import type { Trace } from '../../logging/trace.ts'
import type { InstallSnapshot } from '../../messages.ts'
import type { NodeOptions } from '../../options.ts'
import type { Environment } from '../../platform/environment.ts'
import type { Raft } from '../../protocol/raft.ts'
import type { LogIndex, NodeId, SnapshotMeta } from '../../types.ts'
import type { SafeWarn } from '../../warnings/warnings.ts'
import type { MetricRecorder } from '../metrics/recorder.ts'
import type { Waiting } from '../requests.ts'
import type { Lifetime } from '../scheduling/lifetime.ts'
import type { Scheduler } from '../scheduling/scheduler.ts'
import type { Ticker } from '../scheduling/ticker.ts'
import type { SnapshotProgress } from '../status.ts'
import type { WriteQueue } from '../write-queue.ts'
import { LogRetention } from './log-retention.ts'
import { type Restorer, SnapshotReceiver } from './receive-snapshots.ts'
import { SnapshotSender } from './send-snapshots.ts'
import { SnapshotStore } from './snapshot-store.ts'
import type { SnapshotInterval, StateSnapshots } from './state-snapshots.ts'
import { type AppliedState, SnapshotTaker } from './take-snapshots.ts'

/**
 * Coordinates taking, sending and receiving snapshots (§7). Only one snapshot is written at a time.
 */
export class Snapshots {
  readonly #raft: Raft
  readonly #scheduler: Scheduler
  readonly #lifetime: Lifetime
  readonly #store: SnapshotStore
  readonly #retention: LogRetention
  readonly #sender: SnapshotSender
  readonly #receiver: SnapshotReceiver
  readonly #taker: SnapshotTaker

  constructor(parts: {
    readonly raft: Raft
    readonly snapshots: StateSnapshots
    readonly transport: Transport
    readonly environment: Environment
    readonly options: NodeOptions
    readonly trace: Trace | null
    readonly report: SafeWarn
    readonly scheduler: Scheduler
    readonly ticker: Ticker
    readonly lifetime: Lifetime
    readonly writes: WriteQueue
    readonly recorder: MetricRecorder
    readonly applier: Restorer & AppliedState
    /**
     * The latest snapshot. `interval` is the log growth in bytes required before the next snapshot,
     * or 0 if unknown.
     */
    readonly newest: { readonly meta: SnapshotMeta | null; readonly interval: SnapshotInterval }
  }) {
    this.#raft = parts.raft
    this.#scheduler = parts.scheduler
    this.#lifetime = parts.lifetime
    const { signal } = parts.lifetime
    const store = new SnapshotStore(parts.snapshots, parts.scheduler, parts.newest)
    const retention = new LogRetention(parts)
    const sender = new SnapshotSender({ ...parts, store, retention })
    const receiver = new SnapshotReceiver({ ...parts, store, restorer: parts.applier, signal })
    this.#taker = new SnapshotTaker({ ...parts, store, sender, receiver, retention })
    this.#retention = retention
    this.#store = store
    this.#sender = sender
    this.#receiver = receiver
  }

  /** The last index of the latest stored snapshot. */
  get index(): LogIndex {
    return this.#store.index
  }

  /** Whether no snapshot is being taken, sent or received, or is waiting for a timer. */
  get isIdle(): boolean {
    const { isWriting, unfinished } = this.#store
    if (isWriting || unfinished !== null || this.#receiver.isReceiving) return false
    // A transfer that has not begun may be waiting for a follower that is down.
    return !this.#sender.isSending && this.#taker.isIdle
  }

  /** Why the latest snapshot could not be taken or stored, or null. */
  get failure(): string | null {
    return this.#receiver.failure ?? this.#taker.failure
  }

  /**
   * Returns the progress of the snapshot transfer to this follower, or null if no transfer is
   * active.
   */
  sendingTo(to: NodeId): SnapshotProgress | null {
    return this.#sender.progressOf(to)
  }

  tick(): void {
    this.#sender.tick()
    this.#retention.tick()
    this.#taker.tick()
    const dropping = this.#receiver.tick()
    if (dropping !== null) this.#lifetime.spawn(dropping)
  }

  /** Starts a snapshot if one is due, and returns true if it did. */
  takeIfDue(nowMs: number): boolean {
    return this.#taker.takeIfDue(nowMs)
  }

  /** Whether `takeIfDue` would try to start a snapshot. */
  isReady(nowMs: number): boolean {
    return this.#taker.isReady(nowMs)
  }

  takeSoon(waiting: Waiting): Promise<SnapshotMeta> {
    return this.#taker.takeSoon(waiting)
  }

  send(to: NodeId): void {
    this.#sender.request(to)
  }

  /**
   * Receives a snapshot from a peer. Rejects if the stream fails or the disk has no space. Any other
   * error stops the node.
   */
  async receive(message: InstallSnapshot, open: OpenSnapshot): Promise<void> {
    if (message.groups !== undefined)
      throw new RaftError(
        'UNAVAILABLE',
        'the snapshot is for a group, and this node runs no groups',
      )
    const isWanted = await this.#scheduler.submit(() => {
      this.#raft.step(message)
      return this.#raft.wantsSnapshot(message)
    })
    if (!isWanted) return
    const receiving = this.#receiver.receive(message, open)
    this.#lifetime.spawn(receiving)
    const failed = await receiving
    if (failed !== null) throw failed.failure
  }
}
