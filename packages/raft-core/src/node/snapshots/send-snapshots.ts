import type { HeldSnapshot, SnapshotRest, Transport } from '../../contracts/transport.ts'
import type { InstallSnapshot } from '../../messages.ts'
import type { NodeOptions } from '../../options.ts'
import type { Raft } from '../../protocol/raft.ts'
import type { NodeId, Position } from '../../types.ts'
import type { SnapshotProgress } from '../status.ts'
import type { Ticking } from '../ticking.ts'
import type { Turns } from '../turns.ts'
import type { SnapshotStore } from './snapshot-store.ts'
import {
  type Counter,
  isSame,
  NOTHING_HELD,
  sealed,
  skipHeld,
  watchFailure,
  type WatchedStream,
} from './snapshot-stream.ts'
import type { StateSnapshots } from './state-snapshots.ts'

/** A snapshot transfer to a follower, with its progress. */
interface Sending extends Counter {
  readonly position: Position
  totalBytes: number
  /** The stored snapshot, after the follower has accepted the transfer. */
  source: Pick<WatchedStream, 'hasFailed' | 'close'>
  /** The transfer has ended. */
  isOver: boolean
}

const REPLACED = 'the announced snapshot was replaced by a newer one'
const ENDED = 'the transfer ended while the snapshot was being opened'

const UNREAD: Sending['source'] = { hasFailed: () => false, close: () => {} }

/** Sends the stored snapshot to followers that need compacted entries (Fig. 13). */
export class SnapshotSender {
  readonly #raft: Raft
  readonly #snapshots: Pick<StateSnapshots, 'read'>
  readonly #transport: Transport
  readonly #store: SnapshotStore
  readonly #options: Pick<NodeOptions, 'electionTicks'>
  readonly #turns: Turns
  readonly #ticking: Ticking
  readonly #signal: AbortSignal
  readonly #sending = new Map<NodeId, Sending>()
  #resumableUntil = 0

  constructor(parts: {
    readonly raft: Raft
    readonly snapshots: Pick<StateSnapshots, 'read'>
    readonly transport: Transport
    readonly store: SnapshotStore
    readonly options: Pick<NodeOptions, 'electionTicks'>
    readonly turns: Turns
    readonly ticking: Ticking
    /** Aborted when the node stops. */
    readonly signal: AbortSignal
  }) {
    this.#raft = parts.raft
    this.#snapshots = parts.snapshots
    this.#transport = parts.transport
    this.#store = parts.store
    this.#options = parts.options
    this.#turns = parts.turns
    this.#ticking = parts.ticking
    this.#signal = parts.signal
  }

  /** A transfer is in progress, or was interrupted recently and may resume. */
  get isNeeded(): boolean {
    return this.#sending.size > 0 || this.#ticking.now < this.#resumableUntil
  }

  /** The progress of the transfer to this follower; null if there is none. */
  progressOf(to: NodeId): SnapshotProgress | null {
    const sending = this.#sending.get(to)
    return sending === undefined
      ? null
      : { index: sending.position.index, sentBytes: sending.bytes, totalBytes: sending.totalBytes }
  }

  /** Sends the newest stored snapshot and reports the outcome to the protocol. */
  async send(to: NodeId): Promise<void> {
    const meta = this.#store.newest
    const message = meta === null ? null : this.#raft.announceSnapshot(to, meta)
    const received = message !== null && (await this.#stream(this.#offer(message)))
    await this.#turns.enter(() => {
      this.#resumableUntil = this.#ticking.now + this.#options.electionTicks
      this.#raft.snapshotSent(to, received)
    })
  }

  #offer(message: InstallSnapshot): InstallSnapshot {
    return this.#store.base === null ? message : { ...message, incremental: true }
  }

  /**
   * Returns whether the follower has stored the whole snapshot. Throws if the stored snapshot
   * cannot be read, which is fatal.
   */
  async #stream(message: InstallSnapshot): Promise<boolean> {
    const { to, meta } = message
    const sending: Sending = {
      position: meta.position,
      totalBytes: 0,
      ...NOTHING_HELD,
      source: UNREAD,
      isOver: false,
    }
    this.#sending.set(to, sending)
    const open = (held: HeldSnapshot): Promise<SnapshotRest> => this.#open(sending, held)
    try {
      await this.#transport.sendSnapshot(message, open, { signal: this.#signal })
      return true
    } catch (error) {
      if (sending.source.hasFailed() && !this.#signal.aborted) throw error
      return false
    } finally {
      this.#sending.delete(to)
      // The connection may fail while the snapshot is opened, or before it is read.
      sending.isOver = true
      sending.source.close()
    }
  }

  /**
   * The part that the receiver lacks; the whole snapshot if the receiver has part of another one.
   */
  async #open(sending: Sending, { base, ...held }: HeldSnapshot): Promise<SnapshotRest> {
    if (held.bytes > 0) {
      const rest = await skipHeld(await this.#read(sending, base), held)
      if (rest !== null) {
        Object.assign(sending, held)
        return { offset: held.bytes, chunks: sealed(rest, sending) }
      }
    }
    return { offset: 0, chunks: sealed(await this.#read(sending, base), sending) }
  }

  async #read(sending: Sending, base?: Uint8Array): Promise<AsyncIterable<Uint8Array>> {
    const snapshot = await this.#snapshots.read(base).catch((error: unknown) => {
      sending.source = { ...UNREAD, hasFailed: () => true }
      throw error
    })
    if (snapshot === null) throw new Error(REPLACED)
    const source = watchFailure(snapshot.chunks, this.#signal)
    if (sending.isOver || !isSame(snapshot.meta.position, sending.position)) {
      source.close()
      throw new Error(sending.isOver ? ENDED : REPLACED)
    }
    sending.source = source
    sending.totalBytes = snapshot.bytes
    return source.chunks
  }
}
