/** Incrementally encodes large responses as protobuf or JSON. */
import { codecNamed, codecOf, fieldNumber, type Init } from '@coracle/etcd-protocol'
import type { ResponseOp } from '@coracle/etcd-protocol/wire'
import type { LongMessage } from '@coracle/grpc-server'
import { isPlanned, type Pairs, type PlannedPairs, type Task } from '@coracle/kv-state-machine'
import { jsonEncoder } from './json-encode.ts'
import { keyValue } from '../../protocol/key-value.ts'
import {
  fetchedPairs,
  findLongPart,
  type LongResponse,
  PAIRS_PER_BATCH,
} from '../../protocol/long-response.ts'
import { elementBytes, elementPieces, varints } from '../../protocol/key-value-encoding.ts'

const PAIR = 'mvccpb.KeyValue'
const RESPONSE_OP = 'etcdserverpb.ResponseOp'
/** Protobuf's wire type for length-delimited fields. */
const DELIMITED = 2

/**
 * A generator of message chunks. When it needs to read from disk it yields a promise instead, which
 * the caller must await before continuing.
 */
export type Pieces<Piece> = Generator<Piece | Promise<void>>

interface LongPart {
  readonly byteLength: number
  pieces(): Pieces<Uint8Array>
}

/**
 * Prepares a large response for streaming as protobuf. Messages are length-prefixed, so the total
 * size must be computed before any data is sent.
 */
export function* encodeProtobuf(response: LongResponse): Task<LongMessage> {
  const message = yield* encodeMessage(response)
  const pieces = message.pieces()
  let peeked: IteratorResult<Uint8Array> | null = null
  const ready = (): Promise<void> | undefined => {
    if (peeked !== null) return undefined
    const step = pieces.next()
    if (step.value instanceof Promise) return step.value
    peeked = step as IteratorResult<Uint8Array>
    return undefined
  }
  const next = (): IteratorResult<Uint8Array> => {
    const step = peeked
    if (step === null) {
      // Ignore errors from the prefetch. If the data is missing, it is read again synchronously,
      // and that read throws the error.
      ready()?.catch(() => {})
      return next()
    }
    peeked = null
    return step
  }
  // If sending fails, only a Range request can safely be retried. Other requests may already have
  // modified the store.
  const isRepeatable = response.parts.type === 'etcdserverpb.RangeResponse'
  return { byteLength: message.byteLength, isRepeatable, ready, pieces: () => ({ next }) }
}

function* encodeMessage(response: LongResponse): Task<LongPart> {
  const { type, rest, list } = response.parts
  const parts: Part[] = [codecNamed(type).encode(rest)]
  const tag = (list.number << 3) | DELIMITED
  if ('pairs' in list) parts.push(yield* encodeElements(list.pairs, tag))
  else
    for (const [at, each] of list.responses.entries()) {
      if (at % PAIRS_PER_BATCH === PAIRS_PER_BATCH - 1) yield
      parts.push(...delimited(tag, yield* protobufOfOp(each)))
    }
  return joined(parts)
}

function* protobufOfOp(response: Init<ResponseOp>): Task<Part> {
  const long = findLongPart(response)
  if (long === null) return codecOf(RESPONSE_OP).encode(response)
  const [name, part] = long
  const tag = (fieldNumber(RESPONSE_OP, name) << 3) | DELIMITED
  return joined(delimited(tag, yield* encodeMessage(part)))
}

type Part = Uint8Array | LongPart

function* encodeElements(pairs: Pairs, tag: number): Task<LongPart> {
  if (isPlanned(pairs))
    return { byteLength: yield* pairs.measure(), pieces: () => storedElements(pairs, tag >> 3) }
  let byteLength = 0
  let measured = 0
  for (const pair of pairs) {
    byteLength += elementBytes(pair, tag)
    measured += 1
    if (measured % PAIRS_PER_BATCH === 0) yield
  }
  return { byteLength, pieces: () => elementPieces(pairs, tag) }
}

/**
 * Streams key-value pairs from the store. They are already stored as protobuf, so they do not need
 * to be encoded again.
 */
function* storedElements(pairs: PlannedPairs, field: number): Pieces<Uint8Array> {
  for (const batch of pairs.batches()) {
    const fetching = batch.fetch()
    if (fetching instanceof Promise) yield fetching
    yield batch.encode(field)
  }
}

function delimited(tag: number, part: Part): Part[] {
  return [varints(tag, part.byteLength), part]
}

function joined(parts: readonly Part[]): LongPart {
  return {
    byteLength: parts.reduce((bytes, part) => bytes + part.byteLength, 0),
    *pieces() {
      for (const part of parts) {
        if (part instanceof Uint8Array) yield part
        else yield* part.pieces()
      }
    },
  }
}

/** The maximum number of pairs per JSON chunk. */
const PAIRS_PER_PIECE = 200

/** Encodes a large response as JSON chunks. The large repeated field comes last. */
export function* encodeJson(response: LongResponse): Pieces<string> {
  const { type, rest, list } = response.parts
  const fields = jsonEncoder(type)(rest).slice(0, -1)
  yield `${fields}${fields === '{' ? '' : ','}"${list.name}":[`
  if ('pairs' in list) yield* jsonOfPairs(list.pairs)
  else
    for (const [at, each] of list.responses.entries()) {
      if (at > 0) yield ','
      yield* jsonOfOp(each)
    }
  yield ']}'
}

function* jsonOfOp(response: Init<ResponseOp>): Pieces<string> {
  const long = findLongPart(response)
  if (long === null) return yield jsonEncoder(RESPONSE_OP)(response)
  const [name, part] = long
  yield `{"${name}":`
  yield* encodeJson(part)
  yield '}'
}

function* jsonOfPairs(pairs: Pairs): Pieces<string> {
  const encode = jsonEncoder(PAIR)
  let separator = ''
  let piece = ''
  let count = 0
  for (const some of fetchedPairs(pairs))
    if (some instanceof Promise) yield some
    else
      for (const pair of some) {
        piece += separator + encode(keyValue(pair))
        separator = ','
        count += 1
        if (count % PAIRS_PER_PIECE !== 0 && piece.length < PIECE_CHARACTERS) continue
        yield piece
        piece = ''
      }
  if (piece !== '') yield piece
}

const PIECE_CHARACTERS = 32 * 1024
