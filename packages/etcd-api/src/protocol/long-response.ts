/**
 * Responses that are too long to encode at once without blocking the event loop: a list may have a
 * million pairs, or hundreds of megabytes. Transports that know this class encode it while sending
 * and read the pairs then; for any other code, it is an ordinary response.
 */
import { fieldNumber, type Init } from '@coracle/etcd-protocol'
import type { Messages, ResponseOp } from '@coracle/etcd-protocol/wire'
import { isPlanned, type KeyValue, type Pairs } from '@coracle/kv-state-machine'
import { keyValue } from './key-value.ts'

/** Responses up to these numbers of pairs and bytes are encoded at once. */
const MAX_SHORT_PAIRS = 1_000
const MAX_SHORT_BYTES = 128 * 1024
/** Pairs to process before yielding to the event loop. */
export const PAIRS_PER_TURN = 2_000

export function isShort(pairs: Pairs): pairs is readonly KeyValue[] {
  if (!Array.isArray(pairs) || pairs.length > MAX_SHORT_PAIRS) return false
  let bytes = 0
  for (const { key, value } of pairs as readonly KeyValue[]) bytes += key.length + value.length
  return bytes <= MAX_SHORT_BYTES
}

/** The long list of a response, with its field name and number. */
export type LongList = { readonly name: string; readonly number: number } & ListItems

type ListItems =
  | { readonly pairs: Pairs }
  /** Of a transaction: some of them contain long responses. */
  | { readonly responses: readonly Init<ResponseOp>[] }

/** Creates a response of this type with a long list and its other fields. */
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
  /** All fields but the long list. */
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

  /** The parts that a transport encodes. */
  get parts(): { readonly type: string; readonly rest: object; readonly list: LongList } {
    return { type: this.#type, rest: this.#rest, list: this.#list }
  }
}

/** The pairs in groups. A promise between them is a read of the disk: await it before the next. */
export function* fetchedPairs(pairs: Pairs): Generator<Iterable<KeyValue> | Promise<void>> {
  if (!isPlanned(pairs)) return yield pairs
  for (const batch of pairs.batches()) {
    const fetching = batch.fetch()
    if (fetching instanceof Promise) yield fetching
    yield batch.pairs()
  }
}

/** The long response inside a transaction's response, with its field name. */
export function findLongPart(
  response: Init<ResponseOp>,
): [name: keyof ResponseOp, part: LongResponse] | null {
  for (const [name, part] of Object.entries(response))
    if (part instanceof LongResponse) return [name as keyof ResponseOp, part]
  return null
}
