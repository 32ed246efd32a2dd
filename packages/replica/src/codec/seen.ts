import { types } from 'node:util'

/**
 * Maximum entries per Set, to keep rehashing pauses to a few milliseconds. Rehashing a million
 * entries takes 100 ms.
 */
const SET_SIZE = 1 << 16
const SHARDS = 251
/**
 * When choosing an object's shard, hash at most this many properties and this many characters of
 * each property.
 */
const SAMPLES = 4

/**
 * A set of objects, sharded to avoid long rehashing pauses. The shard depends on an object's
 * contents, so objects must not be mutated after they are added.
 */
export class Seen {
  readonly #first = new Set<object>()
  /** Each shard is a list of Sets, because many similar objects can hash to the same shard. */
  readonly #shards: Set<object>[][] = []

  /**
   * Adds an object to the set. Returns false if the object is already present. For a plain object,
   * pass the property names in `keys`.
   */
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

/** Hashes a sample of the object's contents, because JavaScript exposes no identity hash. */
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
