import { types } from 'node:util'
import { isObject } from '../codec/children.ts'
import { TooLarge } from '../codec/encode.ts'
import { bytesOf, pack, type Packed } from '../codec/packed.ts'

/** A result up to this share of the limit is small: any number of calls may return it. */
const SMALL_SHARE = 1 / 64

/**
 * Packs the results of one batch, each within a limit. An object that several calls return counts
 * every time, because `=> state.map.set(key, value)` would otherwise copy the Map for each of them.
 */
export class Results {
  readonly #maxBytes: number
  /** The bytes of the copies of each large object so far; infinite once it was refused. */
  #copied: Map<unknown, number> | null = null

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Throws a RangeError beyond the limit, and otherwise as `pack` does. */
  pack(result: unknown): Packed {
    if (!isObject(result) && typeof result !== 'string') return pack(result, 'result')
    const maxBytes = this.#maxBytes
    const copied = this.#copied?.get(result) ?? 0
    if (copied > maxBytes)
      throw refuse(result, `exceeds ${maxBytes} bytes together with its copies for other calls`)
    try {
      const packed = pack(result, 'result', { maxBytes })
      if (isLarge(packed, maxBytes)) this.#note(result, copied + bytesOf(packed))
      return packed
    } catch (error) {
      if (!(error instanceof TooLarge)) throw error
      this.#note(result, Infinity)
      throw refuse(result, `has more than ${maxBytes} bytes`)
    }
  }

  #note(result: unknown, bytes: number): void {
    this.#copied ??= new Map()
    this.#copied.set(result, bytes)
  }
}

/** Whether this is an object whose copies are worth a warning. */
export function isLarge(packed: unknown, maxBytes: number): packed is Uint8Array {
  return packed instanceof Uint8Array && packed.length > maxBytes * SMALL_SHARE
}

function refuse(result: unknown, what: string): RangeError {
  const remedy =
    types.isMap(result) || types.isSet(result)
      ? 'set() and add() return the whole collection, so put them in braces'
      : 'return less and read the rest'
  return new RangeError(`result ${what}: ${remedy}, or raise maxResultBytes`)
}
