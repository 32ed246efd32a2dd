/**
 * Splits a stream into JSON values in a single pass, rejecting values that would be too expensive
 * to parse.
 */

/**
 * Thrown when JSON is malformed or does not match the schema. The error message is sent to the
 * client.
 */
export class JsonError extends Error {
  override readonly name = 'JsonError'
}

/**
 * Limits on JSON complexity. Parse time depends more on the number of values than on the input
 * size.
 */
export interface JsonLimits {
  /** Maximum nesting depth of objects and arrays. */
  readonly maxDepth: number
  /**
   * The maximum number of JSON values (objects, arrays and their elements) in one request. The same
   * limit applies to all requests that arrive in one chunk of input.
   */
  readonly maxValues: number
}

const code = (character: string): number => character.charCodeAt(0)
const SPACE = code(' ')
const QUOTE = code('"')
const BACKSLASH = code('\\')
const COMMA = code(',')
const OPEN_OBJECT = code('{')
const CLOSE_OBJECT = code('}')
const OPEN_ARRAY = code('[')
const CLOSE_ARRAY = code(']')

/** Throws if the input exceeds a limit. Does not validate JSON syntax. */
export function checkJsonLimits(text: string, limits: JsonLimits): void {
  new JsonSplitter(limits).push(text)
}

/**
 * Splits a stream of JSON objects, which may be separated by whitespace. Any other text between
 * objects is passed on, so that the JSON parser rejects it.
 */
export class JsonSplitter {
  /** Buffered input that does not yet form a complete value. */
  rest = ''
  /** Whether the buffer contains characters outside any object or array. */
  hasStrayText = false
  readonly #limits: JsonLimits
  #depth = 0
  #values = 0
  #isInString = false
  #isEscaped = false

  constructor(limits: JsonLimits) {
    this.#limits = limits
  }

  /** Whether the buffer contains an unterminated object or array. */
  get isCutOff(): boolean {
    return this.#depth > 0 && !this.hasStrayText
  }

  /**
   * Appends input and returns the completed values. Throws a {@link JsonError} if a limit is
   * exceeded.
   */
  push(text: string): readonly string[] {
    const complete: string[] = []
    let from = 0
    let valuesOfComplete = -this.#values
    for (let at = 0; at < text.length; at++) {
      if (!this.#take(text.charCodeAt(at))) continue
      complete.push(this.rest + text.slice(from, at + 1))
      from = at + 1
      valuesOfComplete += Math.max(this.#values, 1)
      this.#checkValues(valuesOfComplete)
      this.#reset()
    }
    this.rest += text.slice(from)
    return complete
  }

  /** Processes one character, and returns true if it completes a top-level JSON value. */
  #take(character: number): boolean {
    if (this.#isInString) {
      this.#isInString = this.#isEscaped || character !== QUOTE
      this.#isEscaped = !this.#isEscaped && character === BACKSLASH
    } else if (character === OPEN_OBJECT || character === OPEN_ARRAY) this.#open()
    else if (character === CLOSE_OBJECT || character === CLOSE_ARRAY) return --this.#depth <= 0
    else {
      if (character === COMMA) this.#checkValues(++this.#values)
      this.#isInString = character === QUOTE
      this.hasStrayText ||= this.#depth === 0 && character > SPACE
    }
    return false
  }

  #open(): void {
    const { maxDepth } = this.#limits
    if (++this.#depth > maxDepth) throw new JsonError(`JSON is nested more than ${maxDepth} deep`)
    this.#checkValues(++this.#values)
  }

  #checkValues(count: number): void {
    const { maxValues } = this.#limits
    if (count > maxValues) throw new JsonError(`JSON has more than ${maxValues} values`)
  }

  #reset(): void {
    this.rest = ''
    this.hasStrayText = false
    this.#depth = 0
    this.#values = 0
  }
}
