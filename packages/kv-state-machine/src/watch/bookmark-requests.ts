import type { Stream } from './watcher.ts'

/**
 * A stream's pending progress requests, merged into one entry. `first` and `last` are the store
 * revisions at the time of the first and last request.
 */
interface Requests {
  first: number
  readonly last: number
  readonly listener: (revision: number) => void
}

/**
 * Queues watch progress requests until the preceding events have been delivered. A request waits
 * only for the revision that was current when it arrived. Waiting for the latest revision could
 * take forever under a constant write load.
 */
export class BookmarkRequests {
  readonly #byStream = new Map<Stream, Requests>()

  add(stream: Stream, revision: number, listener: Requests['listener']): void {
    const first = this.#byStream.get(stream)?.first ?? revision
    this.#byStream.set(stream, { first, last: revision, listener })
  }

  delete(stream: Stream): void {
    this.#byStream.delete(stream)
  }

  /**
   * Responds to the progress requests that no longer need to wait. `published` is the last revision
   * delivered to watchers, and `newest` is the store's current revision.
   */
  answer(published: number, newest: number): void {
    if (this.#byStream.size === 0) return
    for (const [stream, requests] of Array.from(this.#byStream)) {
      if (requests.first > published) continue
      const least = minBookmark(stream)
      if (least > published) {
        requests.first = least
        if (least > newest) this.delete(stream)
      } else {
        requests.first = requests.last
        if (requests.last <= published) this.delete(stream)
        requests.listener(published)
      }
    }
  }
}

/**
 * Returns the lowest revision that a progress notification on this stream may report. A client
 * resumes from the reported revision after reconnecting. If that revision were too low, the client
 * would receive duplicate or unrequested events.
 */
function minBookmark({ watches, behind }: Stream): number {
  if (watches.size === 0 || behind.size > 0) return Infinity
  let least = 0
  for (const { start, next } of watches) least = Math.max(least, start, next - 1)
  return least
}
