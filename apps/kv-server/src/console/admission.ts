/**
 * Validates console requests. Checks the origin, authenticates the caller, and then parses the
 * body.
 */
import type { RequestName, RequestOf } from '@coracle/console/api'
import { REQUESTS } from '@coracle/console/requests'
import { checkJsonLimits } from '@coracle/etcd-api/internal'
import { readBody } from '../base/read-body.ts'
import { JSON_TYPE, type Request } from './http.ts'
import { ConsoleError, toFailure, TOO_LARGE } from './operations/failure.ts'
import type { Caller } from './operations/operation.ts'

/** The header that the web UI sends with every request. */
const PAGE_HEADER = 'x-coracle-console'

/** Body size limit for sign-in requests, which are unauthenticated. */
const SIGN_IN_BYTES = 64 * 1024
/**
 * The body size limit for requests that contain only keys. It allows for four JSON-escaped keys of
 * maximum length.
 */
const KEYS_BYTES = 1024 * 1024
const JSON_LIMITS = { maxDepth: 4, maxValues: 32 }

/**
 * Rejects cross-origin requests, to prevent CSRF.
 *
 * Uses `Sec-Fetch-Site` if present, but browsers send that header only over HTTPS or to localhost.
 * Otherwise, accepts requests with the console's custom header, which another site cannot send
 * without a CORS preflight. Comparing `Origin` with `Host` is the last resort, because most proxies
 * rewrite `Host`.
 */
export function checkOrigin({ method, headers }: Request): void {
  const { origin, host, 'sec-fetch-site': site, 'content-type': type } = headers
  if (method !== 'POST' || type !== JSON_TYPE)
    throw new ConsoleError('refused', `The console accepts only POST requests with ${JSON_TYPE}.`)
  if (site === 'same-origin') return
  if (site !== undefined)
    throw new ConsoleError('refused', 'Requests from another origin are not allowed.')
  if (origin === undefined || PAGE_HEADER in headers) return
  if (origin.replace(/^https?:\/\//, '') === host) return
  throw new ConsoleError(
    'refused',
    `A request from ${origin} to the host ${host} needs the header ${PAGE_HEADER}. ` +
      'Reload the page. If the error persists, check whether a proxy removes that header.',
  )
}

export function checkName(name: string): asserts name is RequestName {
  if (!Object.hasOwn(REQUESTS, name))
    throw new ConsoleError('invalid', 'unknown operation: reload the page')
}

/**
 * Verifies the caller's credentials by sending a Status RPC, which is cheap and needs no quorum.
 * Some etcd versions allow only root to call Status. A "permission denied" error is therefore
 * accepted, because it shows that the credentials are valid.
 */
export async function checkCaller(name: RequestName, { etcd, options }: Caller): Promise<void> {
  if (name === 'signIn') return
  await etcd.raw.call('etcdserverpb.Maintenance/Status', {}, options).catch((error: unknown) => {
    const { reason, message } = toFailure(error)
    // The operation has not started, whatever the outcome of this RPC.
    if (reason !== 'denied') throw new ConsoleError(reason, message, 'not-applied')
  })
}

/**
 * Reads and validates a request body. `maxValueBytes` is the size limit for values in write
 * requests.
 */
export async function readRequest<Name extends RequestName>(
  name: Name,
  request: Request,
  maxValueBytes: number,
): Promise<RequestOf<Name>> {
  const hasValue = name === 'put' || name === 'putRow'
  const maxBytes =
    name === 'signIn' ? SIGN_IN_BYTES : KEYS_BYTES + (hasValue ? 2 * maxValueBytes : 0)
  const body =
    Number(request.headers['content-length']) > maxBytes ? null : await readBody(request, maxBytes)
  if (body === null)
    throw new ConsoleError('invalid', hasValue ? TOO_LARGE : 'The request is too large.')
  const { data, error } = REQUESTS[name].safeParse(parseJson(new TextDecoder().decode(body)))
  if (error === undefined) return data as RequestOf<Name>
  throw invalid(error.issues.map(({ path, message }) => `${path.join('.') || 'it'} ${message}`))
}

function parseJson(text: string): unknown {
  try {
    checkJsonLimits(text, JSON_LIMITS)
    return JSON.parse(text)
  } catch (error) {
    // Omit the parser's message, because it quotes the input, which may contain a password.
    throw invalid([error instanceof SyntaxError ? 'it is not JSON' : (error as Error).message])
  }
}

function invalid(faults: readonly string[]): ConsoleError {
  return new ConsoleError('invalid', `The request is not valid: ${faults.join('; ')}.`)
}
