import { onAbort } from '../platform/waiting.ts'
import type { Waiting } from './requests.ts'
import type { NodeStatus } from './status.ts'

interface Watcher {
  /** True if the status changed since this watcher last read it. */
  isNew: boolean
  wake: () => void
}

/** The status fields that trigger a notification when they change. */
type Watched = Pick<NodeStatus, 'role' | 'term' | 'leader' | 'membership'>

/** Notifies watchers of status changes. A slow watcher receives only the latest status. */
export class Watchers {
  readonly #watchers = new Set<Watcher>()
  #last: Watched
  #isOver = false

  constructor(raft: Watched) {
    this.#last = watchedFieldsOf(raft)
  }

  /** Notifies all watchers if a watched field changed. Called in every run loop iteration. */
  notifyIfChanged(raft: Watched): void {
    const { role, term, leader, membership } = this.#last
    const isKnown =
      role === raft.role &&
      term === raft.term &&
      leader === raft.leader &&
      membership === raft.membership
    if (isKnown) return
    this.#last = watchedFieldsOf(raft)
    this.notify()
  }

  notify(): void {
    for (const watcher of this.#watchers) {
      watcher.isNew = true
      watcher.wake()
    }
  }

  /** Closes all watches. Any unread change is delivered first. */
  stop(): void {
    this.#isOver = true
    for (const watcher of this.#watchers) watcher.wake()
  }

  /** Yields the current status and each later change, until the node stops. */
  async *watch(status: () => NodeStatus, { signal }: Waiting): AsyncGenerator<NodeStatus> {
    const watcher: Watcher = { isNew: !this.#isOver, wake: () => {} }
    const wake = (): void => watcher.wake()
    this.#watchers.add(watcher)
    const stopListening = onAbort(signal, wake)
    try {
      for (;;) {
        signal?.throwIfAborted()
        if (watcher.isNew) {
          watcher.isNew = false
          yield status()
        } else if (this.#isOver) return
        else
          await new Promise<void>((resolve) => {
            watcher.wake = resolve
          })
      }
    } finally {
      this.#watchers.delete(watcher)
      stopListening()
    }
  }
}

function watchedFieldsOf({ role, term, leader, membership }: Watched): Watched {
  return { role, term, leader, membership }
}
