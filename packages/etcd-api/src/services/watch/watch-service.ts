/** etcdserverpb.Watch, with backpressure and bounded memory for slow clients. */
import type * as wire from '@coracle/etcd-protocol/wire'
import { taskScheduler, type TaskScheduler } from '@coracle/kv-state-machine/internal'
import type { Permit } from '../access/authorization.ts'
import type { DuplexCall } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import { type Method, duplex } from '../context/method.ts'
import type { EventCounts } from '../metrics/watch-metrics.ts'
import { type EtcdError, unexpected } from '../../protocol/errors.ts'
import { WatchMessages } from './watch-messages.ts'
import { WatchQueue } from './watch-queue.ts'
import { type WatchSession, watchSession } from './watch-session.ts'

type Call = DuplexCall<wire.WatchRequest, wire.WatchResponse>

/**
 * Creates the Watch service. It records sent events in `counts` and tracks open streams in
 * `sessions`.
 */
export function watchService(
  context: ServiceContext,
  counts: EventCounts,
  sessions: Set<WatchSession>,
): Record<string, Method> {
  const scheduler = taskScheduler(context.options.environment)
  const shared: Shared = { messages: new WatchMessages(context), counts, sessions, scheduler }
  return {
    Watch: duplex((call: Call, permit: Permit<wire.WatchRequest>) =>
      serve(context, shared, call, permit),
    ),
  }
}

/** Shared by all watch streams. */
interface Shared {
  readonly messages: WatchMessages
  readonly counts: EventCounts
  readonly sessions: Set<WatchSession>
  /** Encodes large messages incrementally, yielding to the event loop. */
  readonly scheduler: TaskScheduler
}

/**
 * Serves a watch stream. The stream stays open even after the client has finished sending requests.
 *
 * When the send queue is full, the server stops delivering events and reading requests until the
 * queue is half empty. No events are lost, because they are read from the store's history
 * afterwards.
 */
function serve(
  context: ServiceContext,
  { messages, counts, sessions, scheduler }: Shared,
  call: Call,
  permit: Permit<wire.WatchRequest>,
): void {
  let isOver = false
  const reading = pausable(call)
  const queue = new WatchQueue(call, {
    maxBytes: context.options.limits.maxWatchQueueBytes,
    counts,
    scheduler,
    pause() {
      session.pause()
      reading.pause()
    },
    resume() {
      session.resume()
      reading.resume()
    },
  })
  const session = watchSession(context, call, {
    messages,
    counts,
    queue,
    end: (error) => call.end(error),
  })
  // Cancel and progress requests need no authorization, but their responses contain the revision.
  const admit: typeof permit = (request) =>
    request.create_request || !context.initialSync.isDone ? permit(request) : null
  const requests = inOrder(call, reading, admit, (request, refusal) => {
    if (!isOver) session.handle(request, refusal)
  })
  call.receive({ message: requests, end() {} })
  sessions.add(session)
  call.onceOver(() => {
    sessions.delete(session)
    isOver = true
    queue.close()
    session[Symbol.dispose]()
  })
}

/** Reading from the client is paused until every `pause` is matched by a `resume`. */
interface Pausable {
  pause(): void
  resume(): void
}

function pausable(call: Pick<Call, 'pause' | 'resume'>): Pausable {
  let count = 0
  return {
    pause() {
      count += 1
      if (count === 1) call.pause()
    },
    resume() {
      count -= 1
      if (count === 0) call.resume()
    },
  }
}

/**
 * Authorizes a stream's requests and delivers them in order. Reading from the client is paused
 * while an authorization check is pending.
 */
function inOrder(
  call: Call,
  reading: Pausable,
  permit: Permit<wire.WatchRequest>,
  next: (request: wire.WatchRequest, refusal: EtcdError | null) => void,
): (request: wire.WatchRequest) => void {
  let pending = 0
  let last: Promise<void> = Promise.resolve()
  const passOn = async (
    request: wire.WatchRequest,
    refusal: ReturnType<typeof permit>,
    before: Promise<void>,
  ): Promise<void> => {
    await before
    next(request, await refusal)
    pending -= 1
    reading.resume()
  }
  return (request) => {
    const refusal = permit(request)
    if (pending === 0 && refusal === null) return next(request, null)
    // Prevent an unhandled rejection. If an earlier request fails, this one is never awaited.
    refusal?.catch(() => {})
    pending += 1
    reading.pause()
    last = passOn(request, refusal, last)
    last.catch((error: unknown) => call.end(unexpected(error)))
  }
}
