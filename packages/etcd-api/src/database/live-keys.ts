import type { KvChange } from '@coracle/kv-state-machine'

/** Latin-1 decodes binary keys without collisions. */
const latin1 = new TextDecoder('latin1')

/**
 * Counts the existing keys in an ordered stream of changes. This normally takes constant memory,
 * because new keys are easy to recognize: a key appears at most once up to the compaction revision,
 * and a key created later has version 1. Only an interrupted compaction requires a set of keys.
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
