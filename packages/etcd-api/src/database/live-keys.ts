import type { KvChange } from '@coracle/kv-state-machine'

/** One character per byte: different keys stay different. */
const latin1 = new TextDecoder('latin1')

/**
 * Counts the keys that are not deleted, from the changes in order, without remembering them: up to
 * a compaction, each key has one change at most; after it, the version tells whether a key existed
 * before. Only an unfinished compaction leaves keys with several changes, which are remembered.
 *
 * @internal
 */
export class LiveKeys {
  readonly #compacted: number
  readonly #isFinished: boolean
  readonly #unfinished = new Set<string>()
  #count = 0

  constructor([finished, scheduled]: readonly [finished: number, scheduled: number]) {
    this.#compacted = Math.max(finished, scheduled)
    this.#isFinished = finished >= scheduled
  }

  get count(): number {
    return this.#count + this.#unfinished.size
  }

  add({ kv, isDeletion }: KvChange): void {
    if (kv.modRevision > this.#compacted) this.#count += isDeletion ? -1 : Number(kv.version === 1)
    else if (this.#isFinished) this.#count += Number(!isDeletion)
    else if (isDeletion) this.#unfinished.delete(latin1.decode(kv.key))
    else this.#unfinished.add(latin1.decode(kv.key))
  }
}
