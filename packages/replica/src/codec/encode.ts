/**
 * CBOR encoder. Preserves ordering, shared references, -0 and bigints, so that a restored state
 * behaves exactly like the original.
 */
import { stepTo } from './children.ts'
import { classify, describeUnsupported, type Kind } from './kinds.ts'
import { Seen } from './seen.ts'
import { TAGS } from './tags.ts'
import { finish, type Work } from './work.ts'
import { MAJOR, Writer } from './writer.ts'

export interface EncodeOptions {
  /** Output size limit. Encoding throws {@link TooLarge} as soon as the limit is exceeded. */
  readonly maxBytes?: number
  /**
   * How to encode null-prototype objects:
   * - `plain` (default): encode as ordinary objects.
   * - `kept`: preserve the null prototype.
   * - `refused`: throw a TypeError.
   */
  readonly bare?: 'plain' | 'kept' | 'refused'
  /** Replacer function, applied to each object before encoding. */
  readonly resolve?: (value: object) => object
}

export interface Encoded {
  readonly chunks: readonly Uint8Array[]
  readonly bytes: number
  /**
   * Whether the input contained a frozen or sealed object. Such objects are mutable after decoding.
   */
  readonly hasFrozen: boolean
}

export class TooLarge extends RangeError {}

/** A container whose children are being encoded. A key-value pair counts as two children. */
interface Frame {
  readonly container: object
  readonly length: number
  /** Property names, if the container is a plain object. */
  readonly keys: readonly string[] | null
  /** Entry iterator, if the container is a Map or Set. */
  readonly entries: Iterator<readonly [unknown, unknown], undefined> | null
  readonly isMap: boolean
  entry: readonly [unknown, unknown] | undefined
  next: number
}

const SLICE_VALUES = 16_384
const SLICE_BYTES = 1 << 20
const LONE_SURROGATE = /\p{Surrogate}/u
const SIMPLE = { false: 20, true: 21, null: 22, undefined: 23 } as const

/**
 * Encodes a value deterministically. Throws a TypeError for an unsupported value. The error message
 * includes the value's path, starting with `root`.
 */
export function encode(value: unknown, root: string, options: EncodeOptions = {}): Uint8Array {
  const { chunks } = finish(encodeInSlices(value, root, options))
  return chunks.length === 1 ? (chunks[0] as Uint8Array) : Buffer.concat(chunks)
}

/** Incremental version of `encode`. The value must not change until encoding completes. */
export function* encodeInSlices(
  value: unknown,
  root: string,
  options: EncodeOptions,
): Work<Encoded> {
  const shared = new Set<object>()
  for (let isLast = false; ; isLast = true) {
    const encoder = new Encoder(root, shared, options)
    encoder.value(value)
    while (encoder.continue()) yield
    // Shared references require a second pass. CBOR tags the first occurrence of a shared object,
    // which has already been written by the time the duplicate is found.
    if (isLast || shared.size === 0) return encoder.encoded
  }
}

/**
 * A non-recursive encoder. With recursion, a deeply nested value could overflow the call stack on
 * some replicas but not on others.
 */
class Encoder {
  readonly #root: string
  /** Objects with multiple references, collected during encoding. */
  readonly #shared: Set<object>
  readonly #options: EncodeOptions
  readonly #seen = new Seen()
  readonly #numbers = new Map<object, number>()
  readonly #frames: Frame[] = []
  readonly #writer = new Writer()
  #hasFrozen = false

  constructor(root: string, shared: Set<object>, options: EncodeOptions) {
    this.#root = root
    this.#shared = shared
    this.#options = options
  }

  get encoded(): Encoded {
    this.#checkCapacity(0)
    return { chunks: this.#writer.chunks, bytes: this.#writer.length, hasFrozen: this.#hasFrozen }
  }

  /** Encodes a limited amount of input. Returns true if there is more to encode. */
  continue(): boolean {
    const frames = this.#frames
    const end = this.#writer.length + SLICE_BYTES
    for (let count = 0; count < SLICE_VALUES && this.#writer.length < end; count++) {
      const frame = frames[frames.length - 1]
      if (frame === undefined) return false
      if (frame.next === frame.length) frames.pop()
      else this.value(this.#nextChild(frame))
    }
    return true
  }

  /**
   * Encodes a value. For a container, writes only the header and leaves the elements to
   * `continue()`.
   */
  value(value: unknown): void {
    const writer = this.#writer
    this.#checkCapacity(0)
    switch (typeof value) {
      case 'string':
        return this.#string(value)
      case 'number':
        return this.#number(value)
      case 'bigint':
        if (value >= 0n) return this.#bytes(TAGS.bigint, toBytes(value))
        return this.#bytes(TAGS.negativeBigint, toBytes(-1n - value))
      case 'boolean':
        return writer.head(MAJOR.simple, value ? SIMPLE.true : SIMPLE.false)
      case 'undefined':
        return writer.head(MAJOR.simple, SIMPLE.undefined)
      case 'object':
        if (value === null) return writer.head(MAJOR.simple, SIMPLE.null)
        return this.#object(this.#options.resolve?.(value) ?? value)
      case 'function':
      case 'symbol':
        return this.#reject(`a ${typeof value}`)
    }
  }

  #nextChild(frame: Frame): unknown {
    const { container, keys, entries, isMap } = frame
    const at = frame.next++
    if (keys !== null) {
      const key = keys[at >> 1] as string
      return at % 2 === 0 ? key : (container as Record<string, unknown>)[key]
    }
    if (entries === null)
      return at in container ? (container as unknown[])[at] : this.#reject('a hole in an array')
    if (isMap && at % 2 === 1) return frame.entry?.[1]
    frame.entry = entries.next().value
    return frame.entry?.[0]
  }

  #string(value: string): void {
    this.#checkCapacity(value.length)
    const bytes = Buffer.byteLength(value)
    if (bytes > value.length && LONE_SURROGATE.test(value))
      this.#bytes(TAGS.utf16, Buffer.from(value, 'utf16le'))
    else this.#writer.text(value, bytes)
  }

  #number(value: number): void {
    if (!Number.isSafeInteger(value) || Object.is(value, -0))
      // Canonicalise NaN, whose bit pattern depends on the CPU.
      this.#writer.float(Number.isNaN(value) ? Number.NaN : value)
    else if (value < 0) this.#writer.head(MAJOR.negative, -1 - value)
    else this.#writer.head(MAJOR.unsigned, value)
  }

  #bytes(tag: number | null, value: Uint8Array): void {
    this.#checkCapacity(value.length)
    if (tag !== null) this.#writer.head(MAJOR.tag, tag)
    this.#writer.bytes(value)
  }

  #object(value: object): void {
    const writer = this.#writer
    const kind = classify(value) ?? this.#reject(describeUnsupported(value))
    const keys = kind === 'Object' || kind === 'bare' ? Object.keys(value) : null
    if (!this.#seen.add(value, keys)) {
      this.#shared.add(value)
      writer.head(MAJOR.tag, TAGS.reference)
      return writer.head(MAJOR.unsigned, this.#numbers.get(value) ?? 0)
    }
    if (this.#shared.size > 0 && this.#shared.has(value)) {
      this.#numbers.set(value, this.#numbers.size)
      writer.head(MAJOR.tag, TAGS.shared)
    }
    this.#hasFrozen ||= !Object.isExtensible(value)
    if (keys === null) this.#builtIn(value, kind)
    else this.#record(value, keys, kind === 'bare' ? this.#options.bare : 'plain')
  }

  #record(value: object, keys: readonly string[], bare: EncodeOptions['bare']): void {
    if (bare === 'refused') this.#reject('an object without a prototype')
    if (bare === 'kept') this.#writer.head(MAJOR.tag, TAGS.bare)
    if (Object.getOwnPropertySymbols(value).length > 0)
      this.#reject('an object with a symbol as key')
    this.#enter(value, MAJOR.map, keys.length, keys, null)
  }

  #builtIn(value: object, kind: Kind): void {
    if (kind === 'Array')
      return this.#enter(value, MAJOR.array, (value as unknown[]).length, null, null)
    if (kind === 'Buffer') return this.#bytes(null, value as Buffer)
    if (kind === 'Uint8Array') return this.#bytes(TAGS.uint8Array, value as Uint8Array)
    if (kind === 'Date') {
      this.#writer.head(MAJOR.tag, TAGS.date)
      return this.#number(Number(value) / 1_000)
    }
    const collection = value as Map<unknown, unknown> | Set<unknown>
    const major = kind === 'Map' ? MAJOR.map : MAJOR.array
    this.#writer.head(MAJOR.tag, kind === 'Map' ? TAGS.map : TAGS.set)
    this.#enter(value, major, collection.size, null, collection.entries())
  }

  #enter(
    container: object,
    major: number,
    size: number,
    keys: Frame['keys'],
    entries: Frame['entries'],
  ): void {
    const isMap = major === MAJOR.map
    const length = isMap ? 2 * size : size
    this.#checkCapacity(length)
    this.#writer.head(major, size)
    this.#frames.push({ container, length, keys, entries, isMap, entry: undefined, next: 0 })
  }

  #checkCapacity(bytes: number): void {
    const { maxBytes } = this.#options
    if (maxBytes !== undefined && this.#writer.length + bytes > maxBytes)
      throw new TooLarge(`${this.#root} has more than ${maxBytes} bytes`)
  }

  #reject(what: string): never {
    const steps = this.#frames.map(({ container, keys, entry, next }) =>
      stepTo(container, next - 1, keys?.[(next - 1) >> 1] ?? entry?.[0]),
    )
    throw new TypeError(
      `${this.#root}${steps.join('')} is ${what}, which cannot be replicated: use primitives, ` +
        'plain objects, arrays, Map, Set, Date, Uint8Array or Buffer',
    )
  }
}

function toBytes(magnitude: bigint): Uint8Array {
  const digits = magnitude.toString(16)
  return Buffer.from(digits.length % 2 === 0 ? digits : `0${digits}`, 'hex')
}
