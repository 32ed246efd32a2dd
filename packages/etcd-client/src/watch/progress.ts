/** Asks for the progress of idle watches, so that they can resume after a compaction of other keys. */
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
/** The most watches of a client that ask within one interval, unless they have an interval of their own. */
const MAX_REQUESTS = 50

/**
 * The watches of a client that wait for a response. They take turns to ask under one timer, so that
 * thousands of idle watches cost no more than a few.
 */
export class IdleWatches {
  readonly #environment: Environment
  /** When each is due, the earliest first. */
  readonly #dueAt = new Map<WatchStream, number>()
  #stopTimer = (): void => {}

  constructor(environment: Environment) {
    this.#environment = environment
  }

  /** Asks for the stream's progress from time to time, until the returned function is called. */
  add(stream: WatchStream, intervalMs: number | undefined): () => void {
    if (intervalMs !== undefined) return this.#askEvery(intervalMs, stream)
    if (this.#dueAt.size === 0) detached(() => this.#askAfter(INTERVAL_MS))
    this.#dueAt.set(stream, this.#environment.now() + INTERVAL_MS)
    return () => {
      this.#dueAt.delete(stream)
      if (this.#dueAt.size === 0) this.#stopTimer()
    }
  }

  #askEvery(intervalMs: number, stream: WatchStream): () => void {
    let stop = after(this.#environment, intervalMs, () => {
      stop = this.#askEvery(intervalMs, stream)
      requestProgress(stream)
    })
    return () => stop()
  }

  #askAfter(delayMs: number): void {
    this.#stopTimer = after(this.#environment, delayMs, () => this.#askThoseDue())
  }

  #askThoseDue(): void {
    const now = this.#environment.now()
    const due: WatchStream[] = []
    for (const [stream, dueAt] of this.#dueAt)
      if (dueAt > now || due.push(stream) === MAX_REQUESTS) break
    for (const stream of due) {
      this.#dueAt.delete(stream)
      this.#dueAt.set(stream, now + INTERVAL_MS)
    }
    const [next = now] = this.#dueAt.values()
    this.#askAfter(Math.max(next - now, (due.length * INTERVAL_MS) / MAX_REQUESTS))
    for (const stream of due) requestProgress(stream)
  }
}

/** Whether the member behind a connection may be asked; false also while that is being found out. */
const trusted = new WeakMap<Connection, boolean>()

function requestProgress(stream: WatchStream): void {
  const { connection } = stream
  if (trusted.get(connection)) stream.send({ progress_request: {} })
  if (trusted.has(connection)) return
  trusted.set(connection, false)
  isTrustworthy(stream).then(
    (answer) => {
      trusted.set(connection, answer)
      return requestProgress(stream)
    },
    // The next request tries again. If the connection has failed, the watch learns that by itself.
    () => trusted.delete(connection),
  )
}

async function isTrustworthy({ connection, metadata }: WatchStream): Promise<boolean> {
  try {
    const { response } = connection.call(
      methodOf('etcdserverpb.Maintenance/Status'),
      new Uint8Array(),
      metadata,
    )
    return ordersProgress(((await response) as StatusResponse).version)
  } catch (error) {
    // The versions in question tell everybody their status.
    if (is(error, permissionDenied)) return true
    throw error
  }
}

/** Before 3.4.31 and 3.5.13, etcd's answer can overtake events, which a resumed watch would then skip. */
function ordersProgress(version: string): boolean {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map((part) => Number.parseInt(part))
  if (major !== 3) return major > 3
  return minor > 5 || (minor === 5 && patch >= 13) || (minor === 4 && patch >= 31)
}
