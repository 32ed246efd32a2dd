import type { TransferSlot } from '../../contracts/group-context.ts'
import { StorageError } from '../../contracts/storage-error.ts'
import type { HeldSnapshot, SnapshotRest, Transport } from '../../contracts/transport.ts'
import { assert } from '../../errors.ts'
import type { Trace } from '../../logging/trace.ts'
import type { InstallSnapshot } from '../../messages.ts'
import type { NodeOptions } from '../../options.ts'
import type { PeerStatus, Raft } from '../../protocol/raft.ts'
import type { NodeId, Position } from '../../types.ts'
import { quote, type SafeWarn } from '../../warnings/warnings.ts'
import { COUNTER, type MetricRecorder } from '../metrics/recorder.ts'
import type { Lifetime } from '../scheduling/lifetime.ts'
import type { Scheduler } from '../scheduling/scheduler.ts'
import type { Ticker } from '../scheduling/ticker.ts'
import type { SnapshotProgress } from '../status.ts'
import type { LogRetention } from './log-retention.ts'
import { parseRetryAfter } from './retry-after.ts'
import type { SnapshotStore } from './snapshot-store.ts'
import {
  type Counter,
  isSame,
  NOTHING_HELD,
  withChecksum,
  skipHeld,
  watchFailure,
  type WatchedStream,
} from './snapshot-stream.ts'
import type { StateSnapshots } from './state-snapshots.ts'
import { TransferBackoff } from './transfer-backoff.ts'

/** A snapshot transfer to a follower, with its progress. */
interface Sending extends Counter {
  readonly position: Position
  totalBytes: number
  /** The snapshot reader, opened once the follower accepts the transfer. */
  source: Pick<WatchedStream, 'hasFailed' | 'close'>
  /** True once the transfer has completed or failed. */
  isOver: boolean
  /**
   * The last observed byte count and the tick at which it changed. Used to detect stalled
   * transfers.
   */
  progress: { readonly bytes: number; readonly tick: number }
  readonly controller: AbortController
  readonly backoff: TransferBackoff
}

/** Time allowed for a follower to connect and accept a snapshot, in election timeouts. */
const OFFER_TIMEOUTS = 2

/** A restarting follower causes fewer consecutive failures than this. */
const REPORTED_FAILURES = 10

const REPLACED = 'the announced snapshot was replaced by a newer one'
const ENDED = 'the transfer ended while the snapshot was being opened'

const UNREAD: Sending['source'] = { hasFailed: () => false, close: () => {} }

interface Dependencies {
  readonly raft: Raft
  readonly snapshots: Pick<StateSnapshots, 'read' | 'isDisposable'>
  readonly transport: Transport
  readonly store: SnapshotStore
  readonly retention: LogRetention
  readonly options: Pick<NodeOptions, 'electionTicks' | 'tickMs'>
  readonly scheduler: Scheduler
  readonly ticker: Ticker
  readonly lifetime: Pick<Lifetime, 'signal' | 'spawn'>
  readonly recorder: MetricRecorder
  readonly trace: Trace | null
  readonly report: SafeWarn
}

/**
 * Sends the stored snapshot to followers whose missing log entries have been compacted (Fig. 13). A
 * transfer does not time out as long as it makes progress. Stalled and failed transfers are traced,
 * and retried with backoff.
 */
export class SnapshotSender {
  readonly #parts: Dependencies
  /**
   * Followers that need a snapshot, but are waiting for a retry delay, for their previous transfer
   * to finish, or for the snapshot to be taken. The value is the tick of the request.
   */
  readonly #requested = new Map<NodeId, number>()
  readonly #sending = new Map<NodeId, Sending>()
  /**
   * Retry backoff per follower. An entry is added when a snapshot transfer fails, and removed when
   * log replication resumes.
   */
  readonly #backoffs = new Map<NodeId, TransferBackoff>()
  /** In a group, the place of each transfer in the queue of the process. */
  readonly #slots = new Map<NodeId, TransferSlot>()
  #postponedUntil = 0
  #resumableUntil = 0

  constructor(parts: Dependencies) {
    this.#parts = parts
    const { signal } = parts.lifetime
    signal.addEventListener('abort', () => {
      for (const { controller } of this.#sending.values()) controller.abort(signal.reason)
      for (const to of this.#requested.keys()) this.#releaseSlot(to)
    })
  }

  get isSending(): boolean {
    return this.#sending.size > 0
  }

  get isIdle(): boolean {
    return this.#sending.size + this.#requested.size === 0
  }

  /**
   * True if the current snapshot should be kept, because it is being sent or an interrupted
   * transfer may still resume.
   */
  get isNeeded(): boolean {
    return this.#sending.size > 0 || this.#parts.ticker.now < this.#resumableUntil
  }

  /**
   * True while the leader is waiting for a follower to accept a snapshot transfer. Replacing the
   * snapshot during this time would make the transfer fail.
   */
  get isOffering(): boolean {
    const { ticker, options } = this.#parts
    for (const { source, progress } of this.#sending.values())
      if (source === UNREAD && ticker.now - progress.tick < OFFER_TIMEOUTS * options.electionTicks)
        return true
    return false
  }

  /**
   * True if a transfer would start as soon as there is a snapshot with data. Taking a snapshot is
   * expensive, and a follower may have fallen behind because it is down. The follower must
   * therefore have responded since the transfer was requested.
   */
  get isWaiting(): boolean {
    if (this.#requested.size === 0) return false
    const { raft, transport } = this.#parts
    return raft.peers.some((peer) => {
      const hasSlot = !transport.raftGroup || this.#slots.get(peer.id)?.state === 'granted'
      return hasSlot && this.#awaitsData(peer) && this.#isDue(peer.id)
    })
  }

  #awaitsData({ id, state, silentTicks }: PeerStatus): boolean {
    const requestedAt = this.#requested.get(id) ?? Infinity
    return state === 'snapshot' && this.#parts.ticker.now - silentTicks > requestedAt
  }

  /** Lets other groups send their snapshots while this node cannot take one. */
  postpone(delayMs: number): void {
    const { store, ticker, options } = this.#parts
    if (store.hasData) return
    this.#postponedUntil = ticker.now + delayMs / options.tickMs
    for (const to of this.#requested.keys()) this.#releaseSlot(to)
  }

  /**
   * Returns the progress of the snapshot transfer to this follower, or null if no transfer is
   * active.
   */
  progressOf(to: NodeId): SnapshotProgress | null {
    const sending = this.#sending.get(to)
    return sending === undefined
      ? null
      : { index: sending.position.index, sentBytes: sending.bytes, totalBytes: sending.totalBytes }
  }

  request(to: NodeId): void {
    this.#requested.set(to, this.#parts.ticker.now)
    this.#startIfDue(to)
  }

  tick(): void {
    for (const sending of this.#sending.values()) this.#abortIfStalled(sending)
    for (const to of this.#backoffs.keys())
      if (!this.#parts.raft.peers.some(({ id, state }) => id === to && state !== 'replicate'))
        this.#backoffs.delete(to)
    for (const to of this.#requested.keys()) this.#startIfDue(to)
  }

  /** Returns whether the transfer may start, and queues for that right if necessary. */
  #takeSlot(peer: PeerStatus): boolean {
    const { transport, store, scheduler, ticker } = this.#parts
    if (transport.raftGroup === undefined) return true
    const { id } = peer
    const needsData = !store.hasData
    const isReady = !needsData || (this.#awaitsData(peer) && ticker.now >= this.#postponedUntil)
    if (isReady && (this.#slots.get(id)?.state ?? 'ended') === 'ended') {
      const onGranted = (): void => scheduler.enqueue(() => this.#startIfDue(id))
      this.#slots.set(
        id,
        transport.raftGroup.queueTransfer(id, { needsSnapshot: needsData, onGranted }),
      )
    }
    return this.#slots.get(id)?.state === 'granted'
  }

  #releaseSlot(to: NodeId): void {
    this.#slots.get(to)?.release()
    this.#slots.delete(to)
  }

  #abortIfStalled(sending: Sending): void {
    const { ticker, options } = this.#parts
    const { bytes, totalBytes, backoff } = sending
    if (bytes !== sending.progress.bytes) sending.progress = { bytes, tick: ticker.now }
    if (ticker.now - sending.progress.tick < backoff.stallTicks) return
    const stalled = `no progress for ${backoff.stallTicks * options.tickMs} ms after ${bytes} of ${totalBytes} bytes`
    sending.controller.abort(new Error(`${stalled}: check the follower's disk and network`))
  }

  #isDue(to: NodeId): boolean {
    const retryAtTick = this.#backoffs.get(to)?.retryAtTick ?? 0
    return !this.#sending.has(to) && this.#parts.ticker.now >= retryAtTick
  }

  #startIfDue(to: NodeId): void {
    const { raft, store, lifetime } = this.#parts
    if (!this.#requested.has(to) || !this.#isDue(to)) return
    const peer = raft.peers.find(({ id, state }) => id === to && state === 'snapshot')
    if (peer !== undefined && !(this.#takeSlot(peer) && store.hasData)) return
    this.#requested.delete(to)
    if (peer === undefined) this.#releaseSlot(to)
    else lifetime.spawn(this.#send(to))
  }

  /** Sends the latest stored snapshot and reports the outcome to the protocol. */
  async #send(to: NodeId): Promise<void> {
    const { raft, store, retention, scheduler, ticker, options } = this.#parts
    const message = store.newest === null ? null : raft.announceSnapshot(to, store.newest)
    assert(message !== null, 'a follower that needs a snapshot can be sent the latest one')
    const sending: Sending = {
      position: message.meta.position,
      totalBytes: 0,
      ...NOTHING_HELD,
      source: UNREAD,
      isOver: false,
      progress: { bytes: 0, tick: ticker.now },
      controller: new AbortController(),
      backoff: this.#backoffs.get(to) ?? new TransferBackoff(options),
    }
    this.#sending.set(to, sending)
    retention.retainFor(to, sending)
    const offer: InstallSnapshot = store.base === null ? message : { ...message, incremental: true }
    const failure = await this.#stream(offer, sending).finally(() => this.#releaseSlot(to))
    await scheduler.submit(() => {
      this.#sending.delete(to)
      this.#parts.recorder.count(failure === null ? COUNTER.sentSnapshots : COUNTER.failedSnapshots)
      this.#resumableUntil = ticker.now + options.electionTicks
      if (failure !== null) this.#handleFailure(to, sending, failure.cause)
      // Do not report the result if Raft has already requested another transfer to this follower.
      // It would be mistaken for the result of the new transfer.
      if (!this.#requested.has(to)) raft.snapshotSent(to, failure === null)
    })
  }

  #handleFailure(peer: NodeId, { backoff, controller }: Sending, cause: unknown): void {
    const { raft, retention, ticker, options, trace } = this.#parts
    retention.release(peer)
    const requestedTicks = Math.ceil(parseRetryAfter(cause) / options.tickMs)
    backoff.noteFailure(ticker.now, { isStall: controller.signal.aborted, requestedTicks })
    this.#backoffs.set(peer, backoff)
    trace?.({ type: 'snapshot-send-failed', node: raft.id, term: raft.term, peer, cause })
    // A follower that requests a delay reports the problem itself.
    if (backoff.failures === REPORTED_FAILURES && requestedTicks === 0)
      this.#parts.report(
        `node ${raft.id} keeps failing to send a snapshot to ${peer} (${quote(cause)}), so that member cannot catch up. Check its disk and its connection`,
        'FOLLOWER_BEHIND',
      )
  }

  /**
   * Streams the snapshot to the follower. Resolves with null on success, or with the cause of a
   * failed transfer. Throws a fatal error if a snapshot that the node needs cannot be read.
   */
  async #stream(
    message: InstallSnapshot,
    sending: Sending,
  ): Promise<{ readonly cause: unknown } | null> {
    const { snapshots, store, transport, lifetime, report } = this.#parts
    const { isDisposable = false } = snapshots
    const open = (held: HeldSnapshot): Promise<SnapshotRest> => this.#open(sending, held)
    try {
      lifetime.signal.throwIfAborted()
      await transport.sendSnapshot(message, open, { signal: sending.controller.signal })
      return null
    } catch (cause) {
      if (!sending.source.hasFailed() || isDisposable || lifetime.signal.aborted) return { cause }
      if (!(cause instanceof StorageError && cause.reason === 'obsolete-data')) throw cause
      store.noteCorrupt(sending.position)
      report(
        `the latest snapshot cannot be sent (${quote(cause)}). No data is lost, and the node takes another. Check this node's disk`,
        'SNAPSHOT_FAILED',
      )
      return { cause }
    } finally {
      // Clean up even if the connection failed before any snapshot data was read.
      sending.isOver = true
      sending.source.close()
    }
  }

  /**
   * Opens the snapshot, skipping the bytes that the follower received in an earlier attempt. Starts
   * from the beginning if their checksum does not match.
   */
  async #open(sending: Sending, { base, ...held }: HeldSnapshot): Promise<SnapshotRest> {
    if (held.bytes > 0) {
      const rest = await skipHeld(await this.#read(sending, base), held)
      if (rest !== null) {
        Object.assign(sending, held)
        sending.backoff.noteResumed(held.bytes)
        return { offset: held.bytes, chunks: withChecksum(rest, sending) }
      }
    }
    return { offset: 0, chunks: withChecksum(await this.#read(sending, base), sending) }
  }

  async #read(sending: Sending, base?: Uint8Array): Promise<AsyncIterable<Uint8Array>> {
    const snapshot = await this.#parts.snapshots.read(base).catch((error: unknown) => {
      this.#endOffer(sending, { ...UNREAD, hasFailed: () => true })
      throw error
    })
    if (snapshot === null) throw new Error(REPLACED)
    const source = watchFailure(snapshot.chunks, this.#parts.lifetime.signal)
    if (sending.isOver || !isSame(snapshot.meta.position, sending.position)) {
      source.close()
      throw new Error(sending.isOver ? ENDED : REPLACED)
    }
    this.#endOffer(sending, source)
    sending.totalBytes = snapshot.bytes
    return source.chunks
  }

  /** An offer postpones the next snapshot, which may now be due. */
  #endOffer(sending: Sending, source: Sending['source']): void {
    sending.source = source
    this.#parts.scheduler.request()
  }
}
