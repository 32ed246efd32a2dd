import { format } from 'node:util'
import { InvariantError, RaftError, StorageError } from '@coracle/raft-core'

/** A thrown value in a form that can be sent to another thread. */
export interface SentError {
  readonly id: number
  /**
   * The ID of the original error. Set only when a copy is sent back to the thread that created the
   * original.
   */
  readonly originalId: number | undefined
  readonly name: string
  readonly message: string
  readonly stack: string | undefined
  readonly fields: object
  readonly cause: SentError | undefined
  readonly errors: readonly SentError[] | undefined
}

const CLASSES = new Map<string, { readonly prototype: Error }>(
  Object.entries({
    RaftError,
    StorageError,
    InvariantError,
    TypeError,
    RangeError,
    AggregateError,
  }),
)
const MAX_ORIGINALS = 64
/** Maximum nesting depth of `cause`, which guards against cycles. */
const MAX_DEPTH = 8

/**
 * Serialises errors for transfer between threads. Unlike structured cloning, it preserves the
 * error's class and `code`, which callers need to determine whether a request took effect.
 *
 * Recently sent errors are cached, so an error that makes a round trip keeps its identity. For
 * example, `stopped` resolves with the same error object that the state machine threw.
 */
export class ErrorCodec {
  readonly #originals = new Map<number, unknown>()
  readonly #copies = new WeakMap<Error, number>()
  #lastId = 0

  encode(thrown: unknown, depth = 0): SentError {
    const id = ++this.#lastId
    const isError = typeof (thrown as Partial<Error> | null)?.message === 'string'
    const error = isError ? (thrown as Error) : new Error(format('%s', thrown))
    this.#originals.set(id, error).delete(id - MAX_ORIGINALS)
    const { name, message, stack, cause } = error
    const nested = (inner: unknown): SentError => this.encode(inner, depth + 1)
    const mayNest = depth < MAX_DEPTH
    return {
      id,
      originalId: this.#copies.get(error),
      // Copy only primitive values. An abort reason can be any object, and an uncloneable field
      // would make `postMessage` throw, which stops the member.
      name: typeof name === 'string' ? name : 'Error',
      message,
      stack: typeof stack === 'string' ? stack : undefined,
      fields: Object.fromEntries(Object.entries(error).filter(([, value]) => isScalar(value))),
      cause: mayNest && cause !== undefined ? nested(cause) : undefined,
      errors: mayNest && error instanceof AggregateError ? error.errors.map(nested) : undefined,
    }
  }

  decode({ id, originalId = 0, name, message, stack, fields, cause, errors }: SentError): Error {
    if (this.#originals.has(originalId)) return this.#originals.get(originalId) as Error
    const error = new Error(message, cause && { cause: this.decode(cause) })
    Object.setPrototypeOf(error, (CLASSES.get(name) ?? Error).prototype)
    Object.assign(error, fields, { name, stack })
    if (errors) Object.assign(error, { errors: errors.map((each) => this.decode(each)) })
    this.#copies.set(error, id)
    return error
  }
}

function isScalar(value: unknown): boolean {
  return value === null || ['string', 'number', 'boolean'].includes(typeof value)
}
