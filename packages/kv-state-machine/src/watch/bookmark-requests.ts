import type { Stream } from './watcher.ts'

/** All that a stream has asked for, by the revisions of the store at its first and its last request. */
interface Requests {
  first: number
  readonly last: number
  readonly listener: (revision: number) => void
}

/**
 * The requests for bookmarks that came while publishing lagged behind the store. On a slow disk under
 * load that never ends, so each waits only for the revisions before it.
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

  /** Call when a revision was published. `newest` is that of the store. */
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

/** A client that resumed at a lower one would get events that it has had, or has not asked for. */
function leastBookmark({ watches, behind }: Stream): number {
  if (watches.size === 0 || behind.size > 0) return Infinity
  let least = 0
  for (const { start, next } of watches) least = Math.max(least, start, next - 1)
  return least
}
