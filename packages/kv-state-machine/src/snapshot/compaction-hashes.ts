import { type MaybePromise, type Task, type TaskScheduler, untilCancelled } from '../tasks/task.ts'
import type { KvHash, RecentHash } from './hash.ts'

/** The same number as in etcd. */
const MAX_HASHES = 10

interface CompactionHash {
  readonly revision: number
  readonly hash: MaybePromise<KvHash | RecentHash | null>
  /** Evicted: cancels the computation. */
  cancelled: boolean
}

/**
 * Hashes of compacted revisions, computed before their compaction. They allow comparing members at
 * a revision (corruption check) that some have already compacted.
 */
export class CompactionHashes {
  readonly #scheduler: TaskScheduler
  /** The oldest first. */
  #hashes: CompactionHash[] = []

  constructor(scheduler: TaskScheduler) {
    this.#scheduler = scheduler
  }

  /** Computes the hash in the background. */
  add(revision: number, task: Task<KvHash | RecentHash>): void {
    const entry = { revision, cancelled: false }
    const running = this.#scheduler.run(untilCancelled(task, entry))
    // Rejects only if it is evicted.
    const hash = running instanceof Promise ? running.catch(() => null) : running
    this.#hashes.push(Object.assign(entry, { hash }))
    if (this.#hashes.length > MAX_HASHES) this.#evict(1)
  }

  get(revision: number): MaybePromise<KvHash | RecentHash | null> {
    return this.#hashes.find((entry) => entry.revision === revision)?.hash ?? null
  }

  clear(): void {
    this.#evict(this.#hashes.length)
  }

  #evict(count: number): void {
    for (const entry of this.#hashes.splice(0, count)) entry.cancelled = true
  }
}
