/**
 * Sends progress requests for idle watches, so that their resume revision does not fall behind
 * compaction.
 */
import { permissionDenied } from '@coracle/etcd-protocol/errors'
import type { StatusResponse } from '@coracle/etcd-protocol/wire'
import { detached } from '../call/async-context.ts'
import type { OpenStream } from '../call/attempts.ts'
import type { Connection } from '../call/carrier.ts'
import { is } from '../call/client-error.ts'
import { after, type Environment } from '../call/environment.ts'
import { methodOf } from '../call/methods.ts'

export type WatchStream = OpenStream<'etcdserverpb.Watch/Watch'>

const INTERVAL_MS = 5_000
/** Maximum progress requests per client per interval. Watches with a custom interval are exempt. */
const MAX_REQUESTS = 50

/**
 * Schedules progress requests round-robin on a single timer, so that the cost does not grow with
 * the number of idle watches.
 */
export class IdleWatches {
  readonly #environment: Environment
  /** The time of each stream's next progress request, in ascending order. */
  readonly #dueAt = new Map<WatchStream, number>()
  #stopTimer = (): void => {}

  constructor(environment: Environment) {
    this.#environment = environment
  }

  /** Requests progress periodically. Returns a cancel function. */
  add(stream: WatchStream, intervalMs: number | undefined): () => void {
    if (intervalMs !== undefined) return this.#requestEvery(intervalMs, stream)
    if (this.#dueAt.size === 0) detached(() => this.#requestAfter(INTERVAL_MS))
    this.#dueAt.set(stream, this.#environment.now() + INTERVAL_MS)
    return () => {
      this.#dueAt.delete(stream)
      if (this.#dueAt.size === 0) this.#stopTimer()
    }
  }

  #requestEvery(intervalMs: number, stream: WatchStream): () => void {
    let stop = after(this.#environment, intervalMs, () => {
      stop = this.#requestEvery(intervalMs, stream)
      requestProgress(stream)
    })
    return () => stop()
  }

  #requestAfter(delayMs: number): void {
    this.#stopTimer = after(this.#environment, delayMs, () => this.#requestDue())
  }

  #requestDue(): void {
    const now = this.#environment.now()
    const due: WatchStream[] = []
    for (const [stream, dueAt] of this.#dueAt)
      if (dueAt > now || due.push(stream) === MAX_REQUESTS) break
    for (const stream of due) {
      this.#dueAt.delete(stream)
      this.#dueAt.set(stream, now + INTERVAL_MS)
    }
    const [next = now] = this.#dueAt.values()
    this.#requestAfter(Math.max(next - now, (due.length * INTERVAL_MS) / MAX_REQUESTS))
    for (const stream of due) requestProgress(stream)
  }
}

/**
 * Whether progress requests are safe on each connection. False while the version check is pending.
 */
const trusted = new WeakMap<Connection, boolean>()

function requestProgress(stream: WatchStream): void {
  const { connection } = stream
  if (trusted.get(connection)) stream.send({ progress_request: {} })
  if (trusted.has(connection)) return
  trusted.set(connection, false)
  supportsProgress(stream).then(
    (answer) => {
      trusted.set(connection, answer)
      return requestProgress(stream)
    },
    // Retry the check on the next request. The watch detects connection failures separately.
    () => trusted.delete(connection),
  )
}

async function supportsProgress({ connection, metadata }: WatchStream): Promise<boolean> {
  try {
    const { response } = connection.call(
      methodOf('etcdserverpb.Maintenance/Status'),
      new Uint8Array(),
      metadata,
    )
    return ordersProgress(((await response) as StatusResponse).version)
  } catch (error) {
    // The affected etcd versions never deny a Status request.
    if (is(error, permissionDenied)) return true
    throw error
  }
}

/**
 * Before etcd 3.4.31 and 3.5.13, a progress response could arrive ahead of events, causing a
 * resumed watch to skip them.
 */
function ordersProgress(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map((part) => Number.parseInt(part))
  if (major !== 3) return major > 3
  return minor > 5 || (minor === 5 && patch >= 13) || (minor === 4 && patch >= 31)
}
