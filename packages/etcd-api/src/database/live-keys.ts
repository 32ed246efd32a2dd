import type { KvChange } from '@coracle/kv-state-machine'

/**
 * Keys are arbitrary bytes. Unlike UTF-8, Latin-1 maps every byte sequence to a distinct string.
 */
const latin1 = new TextDecoder('latin1')

/**
 * Counts the keys that exist after a sequence of changes, usually without storing the keys.
 *
 * Up to the compacted revision, each key appears only once, so every put counts as a key. After
 * that revision, a put with version 1 adds a key and a delete removes one. If a compaction was
 * interrupted, keys can appear repeatedly in the compacted history, and are tracked in a set.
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
