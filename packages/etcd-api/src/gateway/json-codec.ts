/** The JSON codec of a method. */
import { codecNamed, type MethodSchema } from '@coracle/etcd-protocol'
import type { Traffic } from '../metrics/rpc-metrics.ts'
import { isEncoded, joined } from '../protocol/encoded.ts'
import type { EtcdError } from '../protocol/errors.ts'
import { jsonOf } from '../protocol/long-encoding.ts'
import type { LongResponse } from '../protocol/long-response.ts'
import { messageTooLarge } from './http-errors.ts'
import { jsonDecoder } from './json-decode.ts'
import { jsonEncoder } from './json-encode.ts'
import { parseFirst } from './json-text.ts'

export interface JsonCodec {
  /** In bytes. A longer text always exceeds the size limit of messages. */
  readonly maxTextBytes: number
  /** The error for a text of at least this size. */
  tooLarge(bytes: number): EtcdError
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
 * An empty text is an empty request. `maxMessageBytes` limits the protobuf size of requests, because
 * etcd's gateway forwards them over gRPC. `traffic` counts all bytes.
 */
export function jsonCodec(
  { requestType, responseType }: MethodSchema,
  { traffic, maxMessageBytes }: { readonly traffic: Traffic; readonly maxMessageBytes: number },
): JsonCodec {
  const tooLarge = (bytes: number): EtcdError => messageTooLarge(bytes, maxMessageBytes)
  const requests = codecNamed(requestType)
  const decode = jsonDecoder<object>(requestType)
  const encode = jsonEncoder<object>(responseType)
  const responses = codecNamed(responseType)
  return {
    maxTextBytes: textBytesFor(maxMessageBytes),
    tooLarge,
    decode(text) {
      traffic.received += text.length
      const request = decode(text.trim() === '' ? {} : parseFirst(text))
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
      for (const piece of jsonOf(message)) {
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
