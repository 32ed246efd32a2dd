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
  /**
   * Maximum request size in bytes, measured as protobuf. This matches etcd, whose gateway forwards
   * requests over gRPC.
   */
  readonly maxMessageBytes: number
  /** Maximum operations per transaction. Used to derive the JSON value limit. */
  readonly maxTxnOps: number
  /**
   * Rejects with an EtcdError if the caller is unauthenticated. Returns null if authentication is
   * disabled.
   */
  readonly checkCaller: (call: Call, schema: MethodSchema) => Promise<void> | null
}

export interface JsonCodec {
  readonly limits: JsonLimits
  /** Maximum JSON size in bytes, derived from the protobuf message size limit. */
  readonly maxTextBytes: number
  /** Creates the error for an oversized request. */
  tooLarge(bytes: number): EtcdError
  /**
   * Checks that the sender of a large request is authenticated, so that anonymous clients cannot
   * trigger expensive parsing. Returns null if no check is needed. Otherwise returns a promise,
   * which rejects with an EtcdError if authentication fails.
   */
  admit(length: number, call: Call): Promise<void> | null
  /** Throws a JsonError for a malformed request and an EtcdError for one that is too large. */
  decode(text: string): object
  /** Accepts a message object or pre-encoded bytes. */
  encode(message: object): string
  /** Encodes a large response incrementally. */
  encodeLong(message: LongResponse): AsyncIterable<string>
}

/**
 * A JSON request may be this many times larger than the protobuf size limit. The margin covers
 * base64 encoding (33%), field names and whitespace.
 */
const JSON_OVERHEAD = 2

/** Converts a protobuf size limit to a JSON size limit. */
export function textBytesFor(maxMessageBytes: number): number {
  return JSON_OVERHEAD * maxMessageBytes
}

/**
 * The protobuf size check is skipped for JSON requests below this fraction of the limit. Protobuf
 * is never four times as large as JSON: in the worst case, the three characters `-1,` become ten
 * bytes.
 */
const MIN_JSON_RATIO = 1 / 4

/**
 * The largest request that is decoded before authentication. Small anonymous requests must be
 * decoded so that clients can log in, and so that they get the same validation errors as from etcd.
 */
const ANONYMOUS_LENGTH = 16 * 1024

/**
 * The maximum JSON nesting depth. It must be at least twice the protobuf limit of 100, because a
 * nested message can take two JSON levels: an array and an object.
 */
const MAX_DEPTH = 256
const MIN_VALUES = 100_000
/**
 * The number of JSON values allowed for each unit of `maxTxnOps`. It is enough for one comparison,
 * one success operation and one failure operation with all fields set.
 */
const VALUES_PER_TXN_OP = 50

/** Creates a method's JSON codec. An empty body decodes as an empty request. */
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
      if (text.length > MIN_JSON_RATIO * maxMessageBytes) {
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
