/**
 * Values as CBOR. cborg writes the bytes; this file chooses the tokens, since a restored state must
 * behave exactly like the original: with its order, its shared references, -0 and 1n.
 */
import { types } from 'node:util'
import { encode as encodeCbor, type EncodeOptions, Token, Type } from 'cborg'
import { childrenOf, stepTo } from './children.ts'
import { TAGS } from './tags.ts'

/** A container whose children are being encoded. */
interface Frame {
  readonly container: object
  readonly children: readonly unknown[]
  next: number
}

const OPTIONS: EncodeOptions = {
  float64: true,
  typeEncoders: { Array: (tokens: Token[]) => tokens },
}
/** Few enough for the tokens to die young: keeping all would cost more than the encoding. */
const TOKENS_PER_CHUNK = 1_024
/** The names of this realm's classes, by prototype. */
const BUILT_INS = new Map<unknown, string>(
  // eslint-disable-next-line no-restricted-globals -- the class, not the clock
  [Object, Array, Map, Set, Date, Uint8Array, Buffer].map((type) => [type.prototype, type.name]),
)
const LONE_SURROGATE = /\p{Surrogate}/u

/**
 * Equal values give equal bytes. Throws a TypeError for a value that the format cannot keep, with
 * its path below `root`.
 */
export function encode(value: unknown, root: string): Uint8Array {
  const shared = new Set<object>()
  const bytes = new Encoder(root, shared).encode(value)
  // A shared object is marked where it occurs first, which only a second pass knows.
  return shared.size === 0 ? bytes : new Encoder(root, shared).encode(value)
}

/** Not recursive: whether a deep value overflows the stack would differ between replicas. */
class Encoder {
  readonly #root: string
  /** The objects that occur more than once, as far as they are known. */
  readonly #shared: Set<object>
  readonly #seen = new Set<object>()
  readonly #numbers = new Map<object, number>()
  readonly #frames: Frame[] = []
  readonly #chunks: Uint8Array[] = []
  #tokens: Token[] = []
  /** A token keeps its bytes, and the keys of objects recur. */
  readonly #strings = new Map<string, Token>()

  constructor(root: string, shared: Set<object>) {
    this.#root = root
    this.#shared = shared
  }

  encode(value: unknown): Uint8Array {
    const frames = this.#frames
    this.#value(value)
    for (let frame = frames.at(-1); frame !== undefined; frame = frames.at(-1)) {
      if (this.#tokens.length >= TOKENS_PER_CHUNK) this.#flush()
      const at = frame.next++
      if (at === frame.children.length) frames.pop()
      else if (at in frame.children) this.#value(frame.children[at])
      else this.#refuse('a hole in an array')
    }
    const last = encodeCbor(this.#tokens, OPTIONS)
    return this.#chunks.length === 0 ? last : Buffer.concat([...this.#chunks, last])
  }

  #flush(): void {
    this.#chunks.push(encodeCbor(this.#tokens, OPTIONS))
    this.#tokens = []
    this.#strings.clear()
  }

  #value(value: unknown): void {
    switch (typeof value) {
      case 'string':
        return this.#string(value)
      case 'number':
        return this.#number(value)
      case 'bigint':
        if (value >= 0n) return this.#tagged(TAGS.bigint, Type.bytes, bytesOf(value))
        return this.#tagged(TAGS.negativeBigint, Type.bytes, bytesOf(-1n - value))
      case 'boolean':
        return this.#add(value ? Type.true : Type.false, value)
      case 'undefined':
        return this.#add(Type.undefined, value)
      case 'object':
        return value === null ? this.#add(Type.null, value) : this.#object(value)
      case 'function':
      case 'symbol':
        return this.#refuse(`a ${typeof value}`)
    }
  }

  #string(value: string): void {
    let token = this.#strings.get(value)
    if (token === undefined) {
      if (LONE_SURROGATE.test(value))
        return this.#tagged(TAGS.utf16, Type.bytes, Buffer.from(value, 'utf16le'))
      token = new Token(Type.string, value)
      this.#strings.set(value, token)
    }
    this.#tokens.push(token)
  }

  #number(value: number): void {
    if (Number.isSafeInteger(value) && !Object.is(value, -0))
      this.#add(value < 0 ? Type.negint : Type.uint, value)
    // The bits of a computed NaN depend on the processor.
    else this.#add(Type.float, Number.isNaN(value) ? Number.NaN : value)
  }

  #object(value: object): void {
    if (this.#seen.has(value)) {
      this.#shared.add(value)
      return this.#tagged(TAGS.reference, Type.uint, this.#numbers.get(value) ?? 0)
    }
    this.#seen.add(value)
    if (this.#shared.has(value)) {
      this.#numbers.set(value, this.#numbers.size)
      this.#add(Type.tag, TAGS.shared)
    }
    const type = builtInOf(value)
    // Only objects and arrays show their content through a proxy.
    if (type !== 'Object' && type !== 'Array' && types.isProxy(value))
      this.#refuse(`a proxy of a ${type || 'class instance'}`)
    switch (type) {
      case 'Object':
        if (Object.getOwnPropertySymbols(value).length > 0)
          this.#refuse('an object with a symbol as key')
        return this.#add(Type.map, this.#enter(value) / 2)
      case 'Array':
        return this.#add(Type.array, this.#enter(value))
      case 'Map':
        return this.#tagged(TAGS.map, Type.map, this.#enter(value) / 2)
      case 'Set':
        return this.#tagged(TAGS.set, Type.array, this.#enter(value))
      case 'Buffer':
        return this.#add(Type.bytes, value)
      case 'Uint8Array':
        return this.#tagged(TAGS.uint8Array, Type.bytes, value)
      case 'Date':
        this.#add(Type.tag, TAGS.date)
        return this.#number(Number(value) / 1_000)
      default:
        if (Object.getPrototypeOf(value) === null) this.#refuse('an object without a prototype')
        return this.#refuse(`an instance of ${value.constructor?.name || 'a class'}`)
    }
  }

  /** Returns the number of children. */
  #enter(container: object): number {
    const children = childrenOf(container)
    this.#frames.push({ container, children, next: 0 })
    return children.length
  }

  #tagged(tag: number, type: Type, value: unknown): void {
    this.#add(Type.tag, tag)
    this.#add(type, value)
  }

  #add(type: Type, value: unknown): void {
    this.#tokens.push(new Token(type, value))
  }

  #refuse(what: string): never {
    const steps = this.#frames.map(({ container, children, next }) =>
      stepTo(container, children, next - 1),
    )
    throw new TypeError(
      `${this.#root}${steps.join('')} is ${what}, which cannot be replicated: use primitives, ` +
        'plain objects, arrays, Map, Set, Date, Uint8Array or Buffer',
    )
  }
}

/** The name of the value's class if that is built in, also in another realm such as Jest's; or ''. */
function builtInOf(value: object): string {
  const prototype = Object.getPrototypeOf(value) as object | null
  const name = BUILT_INS.get(prototype)
  if (name !== undefined) return name
  const type = prototype?.constructor
  return type?.prototype === prototype && String(type).includes('[native code]') ? type.name : ''
}

function bytesOf(magnitude: bigint): Uint8Array {
  const digits = magnitude.toString(16)
  return Buffer.from(digits.length % 2 === 0 ? digits : `0${digits}`, 'hex')
}
