import { types } from 'node:util'

/**
 * Maximum entries per Set, to keep rehashing pauses to a few milliseconds. Rehashing a million
 * entries takes 100 ms.
 */
const SET_SIZE = 1 << 16
const SHARDS = 251
/**
 * To keep `chooseShard` fast, hash only the first 4 properties of an object and the last 4
 * characters of a string.
 */
const SAMPLES = 4

/**
 * Tracks the objects that the encoder has visited. The set is sharded, because resizing one huge
 * Set would block the event loop. Objects are assigned to shards by content, so they must not be
 * mutated after they are added.
 */
export class Seen {
  readonly #first = new Set<object>()
  /** Each shard is a list of Sets. When a Set reaches `SET_SIZE`, a new Set is appended. */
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

/**
 * Chooses a shard by hashing a few of the object's properties. JavaScript provides no way to hash
 * an object's identity.
 */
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
