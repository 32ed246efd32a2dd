/** gRPC errors as HTTP responses. */
import { STATUS_CODES } from 'node:http'
import { Code } from '@coracle/grpc-server'
import { EtcdError } from '../../protocol/errors.ts'
import { JsonError } from '../encoding/json-splitter.ts'

/** The HTTP status for each gRPC status code, indexed by code. Matches grpc-gateway. */
const HTTP_STATUS: readonly number[] = [
  200, 499, 500, 400, 504, 404, 409, 403, 429, 400, 409, 400, 501, 500, 503, 500, 401,
]

export function toHttpStatus({ code }: EtcdError): number {
  return HTTP_STATUS[code] ?? 500
}

/**
 * Formats the body of an error response. Includes the `error` field that etcd 3.5 clients expect.
 */
export function errorBody({ code, message }: EtcdError): string {
  return JSON.stringify({ error: message, code, message })
}

/**
 * Formats the error that ends a stream. It includes the fields of both the old and the new error
 * format, so that all etcd clients can parse it.
 */
export function errorLine(error: EtcdError): string {
  const { code, message } = error
  const http = toHttpStatus(error)
  const old = { grpc_code: code, http_code: http, http_status: STATUS_CODES[http] ?? 'Unknown' }
  return JSON.stringify({ error: { ...old, code, message } })
}

export const notFound: EtcdError = new EtcdError(Code.NOT_FOUND, 'Not Found')
export const notPost: EtcdError = new EtcdError(Code.UNIMPLEMENTED, 'Method Not Allowed')

/** Creates gRPC's message size error. If reading stopped early, `bytes` is the size read so far. */
export function messageTooLarge(bytes: number, maxBytes: number): EtcdError {
  return new EtcdError(
    Code.RESOURCE_EXHAUSTED,
    `grpc: received message larger than max (${bytes} vs. ${maxBytes})`,
  )
}

export function invalidTimeout(given: string): EtcdError {
  return new EtcdError(Code.INVALID_ARGUMENT, `invalid grpc-timeout: ${given}`)
}

/** Converts a {@link JsonError} to an EtcdError and returns other errors unchanged. */
export function malformedJson(error: unknown): unknown {
  return error instanceof JsonError ? new EtcdError(Code.INVALID_ARGUMENT, error.message) : error
}
