import type { KvChange } from '@coracle/kv-state-machine'

/** Latin-1 decodes binary keys without collisions. */
const latin1 = new TextDecoder('latin1')

/**
 * Counts live keys from an ordered change stream, normally in constant memory. Each key has at most
 * one change up to the compaction revision, and after that, version 1 marks a new key. Keys are
 * tracked individually only if a compaction was interrupted.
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
