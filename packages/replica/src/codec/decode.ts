import { type Token, Tokenizer, Type } from 'cborg'
import { setOwn } from './children.ts'
import { TAGS } from './tags.ts'
import type { Work } from './work.ts'

/** A container whose children are being decoded. */
interface Frame {
  readonly container: object
  /** Number of children left to decode. A key-value pair counts as two children. */
  missing: number
  key: unknown
}

const SLICE_VALUES = 8_192
const SLICE_BYTES = 1 << 20

/** Decodes a CBOR value produced by `encode`. The result shares no memory with `bytes`. */
export function decode(bytes: Uint8Array): unknown {
  const decoder = new Decoder(bytes)
  while (decoder.continue());
  return decoder.root
}

/** Incremental version of `decode` for chunked input. */
export function* decodeInSlices(chunks: readonly Uint8Array[]): Work<unknown> {
  const bytes = Buffer.allocUnsafe(chunks.reduce((sum, { length }) => sum + length, 0))
  let at = 0
  for (const chunk of chunks) {
    bytes.set(chunk, at)
    if (at % SLICE_BYTES >= SLICE_BYTES - chunk.length) yield
    at += chunk.length
  }
  const decoder = new Decoder(bytes)
  while (decoder.continue()) yield
  return decoder.root
}

class Decoder {
  /** The decoded value. Incomplete until `continue()` returns false. */
  readonly root: unknown
  readonly #tokens: Tokenizer
  readonly #frames: Frame[] = []
  readonly #shared: unknown[] = []

  constructor(bytes: Uint8Array) {
    this.#tokens = new Tokenizer(bytes)
    this.root = this.#value()
  }

  /** Decodes a limited amount of input. Returns true if there is more to decode. */
  continue(): boolean {
    const frames = this.#frames
    const end = this.#tokens.pos() + SLICE_BYTES
    let count = 0
    for (let frame = frames.at(-1); frame !== undefined; frame = frames.at(-1)) {
      if (++count > SLICE_VALUES || this.#tokens.pos() > end) return true
      if (frame.missing === 0) frames.pop()
      else addChild(frame, this.#value())
    }
    if (!this.#tokens.done()) throw new RangeError('unexpected bytes after a CBOR value')
    return false
  }

  /**
   * Decodes the next value. Containers are returned empty and populated later, to support circular
   * references.
   */
  #value(): unknown {
    const { type, value } = this.#tokens.next()
    switch (type) {
      case Type.array:
        return this.#enter([], value)
      case Type.map:
        return this.#enter({}, 2 * value)
      case Type.bytes:
        return Buffer.from(value)
      case Type.tag:
        return value === TAGS.shared ? this.#share() : this.#tagged(value, this.#tokens.next())
      default:
        return value
    }
  }

  #share(): unknown {
    const value = this.#value()
    this.#shared.push(value)
    return value
  }

  #tagged(tag: number, { value }: Token): unknown {
    switch (tag) {
      case TAGS.reference:
        return this.#shared[value]
      case TAGS.map:
        return this.#enter(new Map(), 2 * value)
      case TAGS.bare:
        return this.#enter(Object.create(null), 2 * value)
      case TAGS.set:
        return this.#enter(new Set(), value)
      case TAGS.uint8Array:
        return new Uint8Array(value)
      case TAGS.utf16:
        return Buffer.from(value).toString('utf16le')
      case TAGS.bigint:
        return magnitudeOf(value)
      case TAGS.negativeBigint:
        return -1n - magnitudeOf(value)
      case TAGS.date:
        // Convert fractional seconds separately, to avoid rounding errors for dates far from the
        // epoch.
        // eslint-disable-next-line no-restricted-globals -- a stored time, not the clock
        return new Date(Math.trunc(value) * 1_000 + Math.round((value % 1) * 1_000))
      default:
        throw new RangeError(`unknown CBOR tag ${tag}`)
    }
  }

  #enter(container: object, missing: number): object {
    this.#frames.push({ container, missing, key: null })
    return container
  }
}

function addChild(frame: Frame, value: unknown): void {
  const { container, key } = frame
  frame.missing -= 1
  if (Array.isArray(container)) container.push(value)
  else if (container instanceof Set) container.add(value)
  else if (frame.missing % 2 === 1) frame.key = value
  else if (container instanceof Map) container.set(key, value)
  else setOwn(container, key as string, value)
}

function magnitudeOf(bytes: Uint8Array): bigint {
  return BigInt(`0x${Buffer.from(bytes).toString('hex')}`)
}
