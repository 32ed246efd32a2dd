/** Serves plain HTTP endpoints, such as `/health` and `/metrics`. */
import { type Endpoint, type EndpointResponse, text } from '../../services/endpoints/endpoint.ts'
import { HttpCall, type Exchange } from '../gateway/http-call.ts'

/** Paths that accept HEAD requests. As in etcd, only the metrics endpoint does. */
const WITH_HEAD: ReadonlySet<string> = new Set(['/metrics'])

const NOT_FOUND = text(404, '404 page not found\n')
const NOT_GET = text(405, 'Method Not Allowed\n')
const INTERNAL_ERROR = text(500, 'Internal Server Error\n')

/** Dispatches a request to the endpoint for its path, or responds with 404. */
export async function serveEndpoint(
  endpoints: ReadonlyMap<string, Endpoint>,
  { pathname, searchParams }: URL,
  exchange: Exchange,
): Promise<void> {
  const { request, response } = exchange
  const endpoint = endpoints.get(pathname)
  const isAllowed =
    request.method === 'GET' || (request.method === 'HEAD' && WITH_HEAD.has(pathname))
  if (endpoint !== undefined && !isAllowed) response.setHeader('Allow', 'GET')
  const result = await callEndpoint(endpoint, { query: searchParams, isAllowed, exchange })
  response.writeHead(result.status, {
    'Content-Type': result.type,
    'Content-Length': Buffer.byteLength(result.body),
    'X-Content-Type-Options': 'nosniff',
  })
  response.end(result.body)
}

interface EndpointRequest {
  readonly query: URLSearchParams
  readonly isAllowed: boolean
  readonly exchange: Exchange
}

async function callEndpoint(
  endpoint: Endpoint | undefined,
  { query, isAllowed, exchange }: EndpointRequest,
): Promise<EndpointResponse> {
  if (endpoint === undefined) return NOT_FOUND
  if (!isAllowed) return NOT_GET
  try {
    return await endpoint({ query, call: new HttpCall(exchange) })
  } catch {
    return INTERNAL_ERROR
  }
}
