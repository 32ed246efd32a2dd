import { types } from 'node:util'
import { isObject } from '../codec/children.ts'
import { TooLarge } from '../codec/encode.ts'
import { bytesOf, pack, type Packed } from '../codec/packed.ts'

/**
 * A result is small if its size is at most this fraction of `maxResultBytes`. Small results do not
 * count towards a batch's total.
 */
const SMALL_SHARE = 1 / 64

/**
 * Encodes a batch's results and enforces the size limit. If several calls return the same object,
 * the limit applies to their combined size. Otherwise, a command that returns
 * `state.map.set(key, value)` would copy the entire Map on every call.
 */
export class Results {
  readonly #maxBytes: number
  /**
   * Total bytes copied for each large result object, or Infinity if the object exceeded the size
   * limit.
   */
  #copied: Map<unknown, number> | null = null

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes
  }

  /** Throws a RangeError if the result exceeds the limit, or a TypeError if it is unencodable. */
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

/** Whether an encoded result is large enough to warrant a warning. */
export function isLarge(packed: unknown, maxBytes: number): packed is Uint8Array {
  return packed instanceof Uint8Array && packed.length > maxBytes * SMALL_SHARE
}

function refuse(result: unknown, what: string): RangeError {
  const remedy =
    types.isMap(result) || types.isSet(result)
      ? 'set() and add() return the whole collection, so wrap the call in braces'
      : 'return less data and fetch the rest with read()'
  return new RangeError(`result ${what}: ${remedy}, or raise maxResultBytes`)
}
