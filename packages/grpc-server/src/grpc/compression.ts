/** Decompression of request messages. Responses are never compressed. */
import { gunzipSync } from 'node:zlib'
import { Code, GrpcError } from './status.ts'

/** The only supported compression algorithm. All gRPC clients implement it. */
export const GZIP = 'gzip'
/** The value of `grpc-accept-encoding`. */
export const ACCEPTED_ENCODINGS: string = `identity,${GZIP}`

/**
 * Decompresses a message, limiting the output to `maxBytes` to guard against decompression bombs.
 * Throws a GrpcError on failure.
 */
export function decompress(message: Uint8Array, maxBytes: number): Uint8Array {
  try {
    const { buffer, byteOffset, length } = gunzipSync(message, {
      maxOutputLength: Math.max(1, maxBytes),
    })
    return new Uint8Array(buffer, byteOffset, length)
  } catch (error) {
    if (error instanceof RangeError)
      throw new GrpcError(
        Code.RESOURCE_EXHAUSTED,
        `grpc: received message after decompression larger than max ${maxBytes}`,
      )
    const why = error instanceof Error ? error.message : String(error)
    throw new GrpcError(Code.INTERNAL, `grpc: failed to decompress the received message: ${why}`)
  }
}
