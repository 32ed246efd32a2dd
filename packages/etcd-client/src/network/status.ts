/** Reads the status of a call from HTTP/2 headers. */
import type { IncomingHttpHeaders, IncomingHttpStatusHeader } from 'node:http2'
import { unescape } from 'node:querystring'
import { Code } from '@coracle/etcd-protocol'
import * as errors from '@coracle/etcd-protocol/errors'
import { EtcdError } from '@coracle/etcd-protocol/errors'

/** An error, null on success, or undefined if no status has been received. */
export type Status = EtcdError | null | undefined

export function statusOfTrailers(trailers: IncomingHttpHeaders): Status {
  const { 'grpc-status': code, 'grpc-message': message } = trailers
  if (code === undefined) return undefined
  if (code === '0') return null
  const text = unescape(String(message ?? `gRPC status ${String(code)}`))
  const stated = Number(code) || Code.UNKNOWN
  return new EtcdError(stated === Code.UNKNOWN ? lookUpCode(text) : stated, text)
}

/** Recovers the status code from the error message, because etcd's gRPC proxy drops the code. */
function lookUpCode(text: string): number {
  for (const known of Object.values(errors))
    if (known instanceof EtcdError && known.message === text) return known.code
  return Code.UNKNOWN
}

/** Maps HTTP status codes returned by proxies to gRPC codes. */
const CODES: ReadonlyMap<number | undefined, number> = new Map([
  [400, Code.INTERNAL],
  [401, Code.UNAUTHENTICATED],
  [403, Code.PERMISSION_DENIED],
  [404, Code.UNIMPLEMENTED],
  [413, Code.INVALID_ARGUMENT],
  [429, Code.UNAVAILABLE],
  [502, Code.UNAVAILABLE],
  [503, Code.UNAVAILABLE],
  [504, Code.UNAVAILABLE],
])

/** Reads the status from a trailers-only or non-gRPC response. */
export function statusOfHeaders(
  headers: IncomingHttpHeaders & IncomingHttpStatusHeader,
  endpoint: string,
): Status {
  const status = statusOfTrailers(headers)
  const { ':status': http, 'content-type': type = '' } = headers
  if (status !== undefined || (http === 200 && type.startsWith('application/grpc'))) return status
  return new EtcdError(
    CODES.get(http) ?? Code.UNKNOWN,
    `${endpoint} returned HTTP status ${http} instead of a gRPC response`,
  )
}
