import type { IoScheduler } from '../tasks/scheduler.ts'
import { type Cancellable, type IoTask, type MaybePromise, untilCancelled } from '../tasks/task.ts'
import type { KvHash, RecentHash } from './hash.ts'

/** Number of compaction hashes retained, as in etcd. */
const MAX_HASHES = 10

interface CompactionHash {
  readonly revision: number
  readonly hash: MaybePromise<KvHash | RecentHash | null>
  /** Set to true when this entry is evicted, which cancels the hash computation. */
  cancelled: boolean
}

/**
 * Hashes saved at compaction time. The corruption check uses them to compare members at a revision,
 * even if some members have already compacted that revision.
 */
export class CompactionHashes {
  readonly #onError: (error: unknown) => void
  /** Saved hashes, oldest first. */
  #hashes: CompactionHash[] = []

  /** If a hash computation fails, `onError` is called and the hash is treated as missing. */
  constructor(onError: (error: unknown) => void) {
    this.#onError = onError
  }

  /** Computes the hash in the background. */
  add(revision: number, task: IoTask<KvHash | RecentHash>, scheduler: IoScheduler): void {
    const entry = { revision, cancelled: false }
    const hash = scheduler.run(this.#compute(task, entry))
    this.#hashes.push(Object.assign(entry, { hash }))
    if (this.#hashes.length > MAX_HASHES) this.#evict(1)
  }

  get(revision: number): MaybePromise<KvHash | RecentHash | null> {
    return this.#hashes.find((entry) => entry.revision === revision)?.hash ?? null
  }

  /** Resolves when all hash computations have finished and no longer need any files. */
  async computed(): Promise<void> {
    for (const { hash } of this.#hashes.slice()) await hash
  }

  clear(): void {
    this.#evict(this.#hashes.length)
  }

  *#compute<Hash>(task: IoTask<Hash>, entry: Cancellable): IoTask<Hash | null> {
    try {
      return yield* untilCancelled(task, entry)
    } catch (error) {
      if (!entry.cancelled) this.#onError(error)
      return null
    }
  }

  #evict(count: number): void {
    for (const entry of this.#hashes.splice(0, count)) entry.cancelled = true
  }
}
