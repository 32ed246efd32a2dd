import { types } from 'node:util'

/** Growing a Set of this size takes a few milliseconds; one of a million takes a hundred. */
const SET_SIZE = 1 << 16
const SHARDS = 251
/** How many values of an object, and how many characters of each, choose its shard. */
const SAMPLES = 4

/** A set of objects that never grows in one long step. The objects must not change meanwhile. */
export class Seen {
  readonly #first = new Set<object>()
  /** Objects with like contents share a shard, so each is a list of Sets. */
  readonly #shards: Set<object>[][] = []

  /** Returns false if the object was added before. `keys` are those of a plain object. */
  add(value: object, keys: readonly string[] | null): boolean {
    const first = this.#first
    if (first.size < SET_SIZE) return first.size < first.add(value).size
    if (first.has(value)) return false
    const sets = (this.#shards[chooseShard(value, keys)] ??= [])
    for (const set of sets) if (set.has(value)) return false
    const last = sets.at(-1)
    if (last !== undefined && last.size < SET_SIZE) last.add(value)
    else sets.push(new Set([value]))
    return true
  }
}

/** JavaScript has no hash of an identity, so this is one of the contents. */
export function chooseShard(value: object, keys: readonly string[] | null): number {
  let hash = types.isDate(value) ? Number(value) % SHARDS : 0
  for (let at = 0; at < SAMPLES; at++) {
    const child = (value as Record<string | number, unknown>)[keys?.[at] ?? at]
    if (typeof child === 'number') hash = (hash * 31 + child) | 0
    else if (typeof child === 'string')
      for (let end = Math.max(0, child.length - SAMPLES); end < child.length; end++)
        hash = (hash * 31 + child.charCodeAt(end)) | 0
  }
  return (hash >>> 0) % SHARDS
}
