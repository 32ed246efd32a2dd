/**
 * Responses too large to encode without blocking the event loop. Transports read and encode the
 * pairs incrementally while sending. Other code can treat them as ordinary responses.
 */
import { fieldNumber, type Init } from '@coracle/etcd-protocol'
import type { Messages, ResponseOp } from '@coracle/etcd-protocol/wire'
import { isPlanned, type KeyValue, type Pairs } from '@coracle/kv-state-machine'
import { keyValue } from './key-value.ts'

/** Responses within these limits are encoded synchronously. */
const MAX_SHORT_PAIRS = 1_000
const MAX_SHORT_BYTES = 128 * 1024
/** The number of key-value pairs to process before yielding to the event loop. */
export const PAIRS_PER_BATCH = 2_000

export function isShort(pairs: Pairs): pairs is readonly KeyValue[] {
  if (!Array.isArray(pairs) || pairs.length > MAX_SHORT_PAIRS) return false
  let bytes = 0
  for (const { key, value } of pairs as readonly KeyValue[]) bytes += key.length + value.length
  return bytes <= MAX_SHORT_BYTES
}

/** A response's large repeated field, with its name and field number. */
export type LongList = { readonly name: string; readonly number: number } & ListItems

type ListItems =
  | { readonly pairs: Pairs }
  /** Transaction results, which may contain nested large responses. */
  | { readonly responses: readonly Init<ResponseOp>[] }

/** Creates a lazily encoded response from a large repeated field and the remaining fields. */
export function longResponse<Name extends keyof Messages>(
  type: Name,
  rest: Init<Messages[Name]>,
  list: ListItems & { readonly name: keyof Messages[Name] & string },
): LongResponse & Init<Messages[Name]> {
  const number = fieldNumber(type, list.name)
  return new LongResponse(type, rest, { ...list, number }) as LongResponse & Init<Messages[Name]>
}

export class LongResponse {
  /** The full name of the message. */
  readonly #type: string
  /** All fields except the large repeated field. */
  readonly #rest: object
  readonly #list: LongList
  #items: readonly object[] | undefined

  constructor(type: string, rest: object, list: LongList) {
    this.#type = type
    this.#rest = rest
    this.#list = list
    const get = (): readonly object[] =>
      (this.#items ??= 'pairs' in list ? Array.from(list.pairs, keyValue) : list.responses)
    Object.assign(this, rest)
    Object.defineProperty(this, list.name, { enumerable: true, get })
  }

  /**
   * Exposes the message type, the large repeated field and the other fields, so that a transport
   * can encode them separately.
   */
  get parts(): { readonly type: string; readonly rest: object; readonly list: LongList } {
    return { type: this.#type, rest: this.#rest, list: this.#list }
  }
}

/**
 * Iterates over key-value pairs in batches. When a batch must be read from disk, a promise is
 * yielded first, and the caller must await it before continuing.
 */
export function* fetchedPairs(pairs: Pairs): Generator<Iterable<KeyValue> | Promise<void>> {
  if (!isPlanned(pairs)) return yield pairs
  for (const batch of pairs.batches()) {
    const fetching = batch.fetch()
    if (fetching instanceof Promise) yield fetching
    yield batch.pairs()
  }
}

/**
 * If a transaction operation has a large, lazily encoded response, returns its field name and the
 * response. Otherwise returns null.
 */
export function findLongPart(
  response: Init<ResponseOp>,
): [name: keyof ResponseOp, part: LongResponse] | null {
  for (const [name, part] of Object.entries(response))
    if (part instanceof LongResponse) return [name as keyof ResponseOp, part]
  return null
}
