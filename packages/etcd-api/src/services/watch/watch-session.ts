/**
 * The state of one watch stream, independent of the transport. As in etcd, a watch's create
 * response is sent before its events, and a progress notification is sent after all events up to
 * its revision.
 */
import { fromBigInt, type Init, toBigInt, toSafeInteger } from '@coracle/etcd-protocol'
import * as wire from '@coracle/etcd-protocol/wire'
import type {
  Task,
  WatchBatch,
  Watcher,
  WatchEvent,
  WatchSink,
  WatchStream,
} from '@coracle/kv-state-machine'
import { assert } from '@coracle/raft-core/internal'
import type { StreamPermission } from '../access/stream-permissions.ts'
import type { Call } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import type { EventCounts } from '../metrics/watch-metrics.ts'
import type { Encoded } from '../../protocol/encoded.ts'
import * as errors from '../../protocol/errors.ts'
import type { EtcdError } from '../../protocol/errors.ts'
import { countEvents, splitBatch } from './long-batch.ts'
import type { WatchMessages } from './watch-messages.ts'
import type { WatchQueue } from './watch-queue.ts'

export interface WatchSession extends Disposable {
  /** Handles a request. `refusal` is the authorization error, or null if it is allowed. */
  handle(request: wire.WatchRequest, refusal?: EtcdError | null): void
  /**
   * Pauses event delivery until `resume` is called. Responses to client requests are still sent.
   */
  pause(): void
  /** Resumes event delivery from where it was paused. */
  resume(): void
  /** Returns the watchers that are catching up, with the number of revisions each is behind. */
  lagging(): readonly Lag[]
}

interface Lag {
  readonly call: Call
  readonly key: Uint8Array
  readonly revisions: number
}

/**
 * The objects that a session uses to send responses. `messages` and `counts` are shared by all
 * sessions.
 */
export interface WatchOutput {
  readonly messages: WatchMessages
  readonly counts: Pick<EventCounts, 'previous'>
  readonly queue: Pick<WatchQueue, 'send' | 'sendFragments' | 'sendLong'>
  /** Closes the stream with a retryable error. */
  readonly end: (error: EtcdError) => void
}

export function watchSession(
  context: ServiceContext,
  call: Call,
  outlet: WatchOutput,
): WatchSession {
  return new Session(context, call, outlet)
}

const { NOPUT, NODELETE } = wire.WatchCreateRequest_FilterType
/** The watch id used for failed create requests and stream-wide progress responses. */
const NO_ID = -1

class Session implements WatchSession {
  readonly #context: ServiceContext
  readonly #call: Call
  readonly outlet: WatchOutput
  readonly #stream: WatchStream
  readonly #subscriptions = new Map<bigint, Subscription>()
  #nextId = 0n
  #isPaused = false
  #stopReporting: (() => void) | null = null
  readonly #stopChecking: () => void
  #isOver = false

  constructor(context: ServiceContext, call: Call, outlet: WatchOutput) {
    const { stateMachine, environment } = context.options
    this.#context = context
    this.#call = call
    this.outlet = outlet
    this.#stream = stateMachine.watchStream({ schedule: (turn) => environment.schedule(turn) })
    this.#stopChecking = context.streamPermissions.onAuthChange(() => this.#checkPermissions())
  }

  /** As in etcd, unknown request types are ignored for forward compatibility. */
  handle(request: wire.WatchRequest, refusal: EtcdError | null = null): void {
    if (this.#isOver) return
    if (request.create_request) this.#create(request.create_request, refusal)
    else if (request.cancel_request) this.#cancel(toBigInt(request.cancel_request.watch_id))
    else if (request.progress_request) this.#sendProgress()
  }

  pause(): void {
    this.#isPaused = true
    this.#stream.pause()
  }

  resume(): void {
    this.#isPaused = false
    this.#stream.resume()
  }

  lagging(): readonly Lag[] {
    const { revision } = this.#context.options.stateMachine
    return [...this.#subscriptions.values()].flatMap(({ watcher, key }) =>
      watcher?.behindFrom
        ? { call: this.#call, key, revisions: revision + 1 - watcher.behindFrom }
        : [],
    )
  }

  [Symbol.dispose](): void {
    this.#isOver = true
    this.#stopChecking()
    this.#stopReporting?.()
    this.#stream[Symbol.dispose]()
    this.#subscriptions.clear()
  }

  /**
   * Closes the stream after a permission is revoked. Each watch is reauthorized when the client
   * reconnects.
   */
  interrupt(): void {
    this[Symbol.dispose]()
    this.outlet.end(errors.accessChanged)
  }

  #checkPermissions(): void {
    const all = [...this.#subscriptions.values()]
    if (!all.every(({ permission }) => permission.holds)) this.interrupt()
  }

  /** Sends a response that has no events, such as a progress notification. */
  respond(revision: number, response: Omit<Init<wire.WatchResponse>, 'header'>): void {
    this.outlet.queue.send(this.outlet.messages.response(revision, response), 0)
  }

  #create(request: wire.WatchCreateRequest, refused: EtcdError | null): void {
    const reason = refused === null ? this.#findRejection(request) : errors.asReason(refused)
    const { revision } = this.#context.options.stateMachine
    if (reason !== null) {
      const refusal = { created: true, canceled: true, cancel_reason: reason }
      return this.respond(revision, { watch_id: NO_ID, ...refusal })
    }
    const interval = { key: toWatchedKey(request), rangeEnd: request.range_end }
    const permission = this.#context.streamPermissions.toRead(this.#call, interval)
    if (!permission.holds) return this.interrupt()
    const id = this.#takeId(toBigInt(request.watch_id))
    const subscription = new Subscription(this, { id, permission, request })
    this.#subscriptions.set(id, subscription)
    subscription.watcher = this.#stream.watch(
      {
        ...interval,
        startRevision: toSafeInteger(request.start_revision),
        prevKv: request.prev_kv,
        noPut: request.filters.includes(NOPUT),
        noDelete: request.filters.includes(NODELETE),
      },
      subscription,
    )
    // `watch` never delivers events synchronously, so this response precedes all events, including
    // historical events.
    this.respond(revision, { watch_id: fromBigInt(id), created: true })
    if (request.progress_notify) this.#report()
  }

  #findRejection(request: wire.WatchCreateRequest): string | null {
    if (isEmptyRange(toWatchedKey(request), request.range_end)) return errors.emptyWatcherRange
    if (toBigInt(request.start_revision) < 0n) return errors.compacted.message
    const id = toBigInt(request.watch_id)
    return id !== 0n && this.#subscriptions.has(id) ? errors.duplicateWatchId : null
  }

  /**
   * Returns the watch id that the client requested. If the client passed 0, allocates the next
   * unused id.
   */
  #takeId(asked: bigint): bigint {
    if (asked !== 0n) return asked
    while (this.#subscriptions.has(this.#nextId)) this.#nextId += 1n
    this.#nextId += 1n
    return this.#nextId - 1n
  }

  /**
   * Cancels a watch. Requests with an unknown id are ignored. As in etcd, a watch that failed
   * because of compaction stays registered until the client cancels it.
   */
  #cancel(id: bigint): void {
    const subscription = this.#subscriptions.get(id)
    if (subscription === undefined) return
    subscription.watcher?.cancel()
    this.#subscriptions.delete(id)
    const { revision } = this.#context.options.stateMachine
    this.respond(revision, { watch_id: fromBigInt(id), canceled: true })
  }

  /**
   * Responds to a progress request. If any watcher is still catching up, no response is sent and
   * the client must retry.
   */
  #sendProgress(): void {
    const stream = this.#stream
    const send = (bookmark: number): void => this.respond(bookmark, { watch_id: NO_ID })
    if (stream.requestBookmark !== undefined) stream.requestBookmark(send)
    else if (stream.bookmark !== null) send(stream.bookmark)
  }

  /** Sends periodic progress notifications to idle watchers, with jitter between streams. */
  #report(): void {
    if (this.#stopReporting !== null) return
    const { environment, limits } = this.#context.options
    const intervalMs = limits.watchProgressIntervalMs * (1 + environment.random() / 10)
    this.#stopReporting = environment.every(intervalMs, () => {
      for (const subscription of this.#subscriptions.values()) {
        if (!this.#isPaused) subscription.notifyProgress()
      }
    })
  }
}

/** A create request that was accepted. */
interface AcceptedWatch {
  readonly id: bigint
  readonly permission: StreamPermission
  readonly request: wire.WatchCreateRequest
}

/** A single watch within a session. */
class Subscription implements WatchSink {
  watcher: Watcher | null = null
  readonly key: Uint8Array
  /** The permission to read the watched keys. */
  readonly permission: StreamPermission
  readonly #session: Session
  readonly #id: bigint
  readonly #encodedId: Uint8Array
  readonly #fragment: boolean
  readonly #prevKv: boolean
  readonly #progressNotify: boolean
  /** True if no events were sent during the current progress notification interval. */
  #isIdle = true

  constructor(session: Session, { id, permission, request }: AcceptedWatch) {
    this.#session = session
    this.permission = permission
    this.key = request.key.slice()
    this.#id = id
    this.#encodedId = session.outlet.messages.id(id)
    this.#fragment = request.fragment
    this.#prevKv = request.prev_kv
    this.#progressNotify = request.progress_notify
  }

  events(batch: WatchBatch): void {
    assert(this.watcher !== null, 'events come after the creation of a watch, and before its end')
    if (!this.permission.holds) return this.#session.interrupt()
    this.#isIdle = false
    const { messages, counts, queue } = this.#session.outlet
    if (messages.isLong(batch)) return queue.sendLong(this.#long(batch), countEvents(batch))
    if (this.#prevKv) counts.previous += replacements(batch.events)
    const { length } = batch.events
    const message = messages.events(this.#encodedId, batch)
    if (this.#fragment) queue.sendFragments(messages.pieces(this.#id, batch, message), length)
    else queue.send(message, length)
  }

  *#long(batch: WatchBatch): Task<readonly Encoded[]> {
    const { messages, counts } = this.#session.outlet
    const encoded = yield* messages.long(this.#encodedId, batch, this.#fragment)
    if (this.#prevKv)
      for (const events of splitBatch(batch)) {
        counts.previous += replacements(events)
        yield
      }
    // Permissions may have changed while the batch was being encoded.
    if (this.permission.holds) return encoded
    this.#session.interrupt()
    return []
  }

  compacted(compactRevision: number): void {
    const end = { canceled: true, compact_revision: compactRevision }
    this.watcher = null
    this.#session.respond(0, { watch_id: fromBigInt(this.#id), ...end })
  }

  /**
   * Handles a disk read error by closing the stream with a retryable status, so that the client can
   * fail over to a healthy member.
   */
  failed(error: unknown): void {
    this.#session[Symbol.dispose]()
    this.#session.outlet.end(errors.retryable(error))
  }

  notifyProgress(): void {
    const wasIdle = this.#isIdle
    this.#isIdle = true
    // Do not send a progress notification while the watcher is catching up. The client could resume
    // from the reported revision and miss the undelivered events.
    const bookmark = this.watcher?.bookmark ?? null
    if (!this.#progressNotify || !wasIdle || bookmark === null) return
    this.#session.respond(bookmark, { watch_id: fromBigInt(this.#id) })
  }
}

/** The number of events that replace or delete an existing key. */
function replacements(events: readonly WatchEvent[]): number {
  let count = 0
  for (const { type, kv } of events)
    if (type === 'delete' || kv.createRevision !== kv.modRevision) count += 1
  return count
}

const ZERO = Uint8Array.of(0)

function toWatchedKey(request: wire.WatchCreateRequest): Uint8Array {
  return request.key.length === 0 ? ZERO : request.key
}

/**
 * Whether a key range contains no keys. An empty `end` selects a single key and a zero byte means
 * no upper bound, so those ranges are never empty.
 */
function isEmptyRange(key: Uint8Array, end: Uint8Array): boolean {
  if (end.length === 0 || (end.length === 1 && end[0] === 0)) return false
  for (let at = 0; at < key.length && at < end.length; at++) {
    const difference = (key[at] as number) - (end[at] as number)
    if (difference !== 0) return difference > 0
  }
  return key.length >= end.length
}
