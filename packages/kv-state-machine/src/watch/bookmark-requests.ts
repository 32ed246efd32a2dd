import type { Stream } from './watcher.ts'

/**
 * A stream's coalesced bookmark requests, with the store revisions at the first and last request.
 */
interface Requests {
  first: number
  readonly last: number
  readonly listener: (revision: number) => void
}

/**
 * Bookmark (progress notification) requests deferred while publishing lags behind the store. Under
 * load the lag may never clear, so each request waits only for the revision at which it was made.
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

  /** Completes pending requests after a revision is published. `newest` is the store's revision. */
  answer(published: number, newest: number): void {
    if (this.#byStream.size === 0) return
    for (const [stream, requests] of Array.from(this.#byStream)) {
      if (requests.first > published) continue
      const least = leastBookmark(stream)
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
 * Returns the lowest safe bookmark. Resuming from an earlier revision would deliver duplicate or
 * unrequested events.
 */
function leastBookmark({ watches, behind }: Stream): number {
  if (watches.size === 0 || behind.size > 0) return Infinity
  let least = 0
  for (const { start, next } of watches) least = Math.max(least, start, next - 1)
  return least
}
