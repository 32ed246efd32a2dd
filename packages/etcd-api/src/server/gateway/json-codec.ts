/** The JSON codec of a method. */
import { codecNamed, type MethodSchema } from '@coracle/etcd-protocol'
import type { Call } from '../../services/call/call.ts'
import type { Traffic } from '../../services/metrics/rpc-metrics.ts'
import { isEncoded, joined } from '../../protocol/encoded.ts'
import type { EtcdError } from '../../protocol/errors.ts'
import { encodeJson } from '../encoding/long-encoding.ts'
import type { LongResponse } from '../../protocol/long-response.ts'
import { messageTooLarge } from './http-errors.ts'
import { jsonDecoder } from '../encoding/json-decode.ts'
import { jsonEncoder } from '../encoding/json-encode.ts'
import type { JsonLimits } from '../encoding/json-splitter.ts'
import { parseJson } from '../encoding/json-text.ts'

export interface JsonCodecOptions {
  /** Counts the bytes of requests and responses. */
  readonly traffic: Traffic
  /** The largest request as protobuf, in bytes: etcd's gateway forwards requests over gRPC. */
  readonly maxMessageBytes: number
  /** The limit of a transaction's lists, which are the only long ones in any request. */
  readonly maxTxnOps: number
  /** Null while users are not enabled. Otherwise it rejects with an EtcdError unless the caller is one. */
  readonly checkCaller: (call: Call, schema: MethodSchema) => Promise<void> | null
}

export interface JsonCodec {
  readonly limits: JsonLimits
  /** In bytes. A longer text always exceeds the size limit of messages. */
  readonly maxTextBytes: number
  /** The error for a text of at least this size. */
  tooLarge(bytes: number): EtcdError
  /**
   * Null if so much text may be decoded at once. Otherwise it may be when the promise resolves, which
   * rejects with an EtcdError for a caller who is not signed in.
   */
  admit(length: number, call: Call): Promise<void> | null
  /** Throws a JsonError for a malformed request and an EtcdError for one that is too large. */
  decode(text: string): object
  /** Accepts a message or an encoded one. */
  encode(message: object): string
  /** Encodes a long response lazily, in pieces. */
  encodeLong(message: LongResponse): AsyncIterable<string>
}

/** Base64 adds a third; the rest allows for names and white space. */
const JSON_OVERHEAD = 2

/** The maximum text size of a message with this protobuf size. */
export function textBytesFor(maxMessageBytes: number): number {
  return JSON_OVERHEAD * maxMessageBytes
}

/** A text below this fraction of the size limit never exceeds it as protobuf: `-1,` takes ten bytes there. */
const JSON_UNDERHEAD = 1 / 4

/**
 * So much is decoded for anybody: enough to sign in, and for a request that is both invalid and anonymous
 * to get the error that etcd gives.
 */
const ANONYMOUS_LENGTH = 16 * 1024

/** Above what the limit of nested messages allows, each of which may be an object in an array. */
const MAX_DEPTH = 256
const MIN_VALUES = 100_000
/** A comparison and two operations with all of their fields. */
const VALUES_PER_TXN_OP = 50

/** An empty text is an empty request. */
export function jsonCodec(
  schema: MethodSchema,
  { traffic, maxMessageBytes, maxTxnOps, checkCaller }: JsonCodecOptions,
): JsonCodec {
  const { requestType, responseType } = schema
  const maxValues = Math.max(MIN_VALUES, VALUES_PER_TXN_OP * maxTxnOps)
  const limits = { maxDepth: MAX_DEPTH, maxValues }
  const tooLarge = (bytes: number): EtcdError => messageTooLarge(bytes, maxMessageBytes)
  const requests = codecNamed(requestType)
  const decode = jsonDecoder<object>(requestType)
  const encode = jsonEncoder<object>(responseType)
  const responses = codecNamed(responseType)
  return {
    limits,
    maxTextBytes: textBytesFor(maxMessageBytes),
    tooLarge,
    admit: (length, call) => (length > ANONYMOUS_LENGTH ? checkCaller(call, schema) : null),
    decode(text) {
      traffic.received += text.length
      const request = decode(text.trim() === '' ? {} : parseJson(text, limits))
      if (text.length > JSON_UNDERHEAD * maxMessageBytes) {
        const { length } = requests.encode(request)
        if (length > maxMessageBytes) throw tooLarge(length)
      }
      return request
    },
    encode(message) {
      const text = encode(isEncoded(message) ? responses.decode(joined(message)) : message)
      traffic.sent += text.length
      return text
    },
    async *encodeLong(message) {
      for (const piece of encodeJson(message)) {
        if (piece instanceof Promise) {
          await piece
          continue
        }
        traffic.sent += piece.length
        yield piece
      }
    },
  }
}
