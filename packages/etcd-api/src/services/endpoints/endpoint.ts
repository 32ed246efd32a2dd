/** Types and helpers for plain HTTP endpoints, such as `/health` and `/metrics`. */
import type { Call } from '../call/call.ts'

export interface EndpointResponse {
  readonly status: number
  readonly type: string
  readonly body: string
}

export type Endpoint = (request: {
  readonly query: URLSearchParams
  readonly call: Call
}) => EndpointResponse | Promise<EndpointResponse>

const TEXT = 'text/plain; charset=utf-8'

export function text(status: number, body: string): EndpointResponse {
  return { status, type: TEXT, body }
}

export function json(status: number, body: object): EndpointResponse {
  return { status, type: 'application/json', body: JSON.stringify(body) }
}
