/** What a request must pass before an operation sees it: its origin, its caller, and then its body. */
import type { RequestName, RequestOf } from '@coracle/console/api'
import { REQUESTS } from '@coracle/console/requests'
import { checkJsonLimits } from '@coracle/etcd-api'
import { readBody } from '../base/read-body.ts'
import { JSON_TYPE, type Request } from './http.ts'
import { ConsoleError, toFailure } from './operations/failure.ts'
import type { Caller } from './operations/operation.ts'

/** The header that the page adds to its requests. */
const PAGE_HEADER = 'x-coracle-console'

/** For a user and a password, from anybody. */
const SIGN_IN_BYTES = 64 * 1024
/** For four keys of the greatest length, in which JSON doubles every backslash. */
const KEYS_BYTES = 1024 * 1024
const JSON_LIMITS = { maxDepth: 4, maxValues: 32 }

/**
 * Another origin can send neither JSON nor the page's header without a preflight, which fails. Browsers
 * also name the site, but only over HTTPS and to localhost. `Host` proves nothing if it differs from the
 * origin, since most proxies replace it.
 */
export function checkOrigin({ method, headers }: Request): void {
  const { origin, host, 'sec-fetch-site': site, 'content-type': type } = headers
  if (method !== 'POST' || type !== JSON_TYPE)
    throw new ConsoleError('refused', `The console takes only POST requests of ${JSON_TYPE}.`)
  if (site === 'same-origin') return
  if (site !== undefined)
    throw new ConsoleError('refused', 'The browser says that a page of another origin has asked.')
  if (origin === undefined || PAGE_HEADER in headers) return
  if (origin.replace(/^https?:\/\//, '') === host) return
  throw new ConsoleError(
    'refused',
    `A request from ${origin} to the host ${host} needs the header ${PAGE_HEADER}. ` +
      'Reload the page; if this stays, a proxy removes that header.',
  )
}

export function checkName(name: string): asserts name is RequestName {
  if (!Object.hasOwn(REQUESTS, name))
    throw new ConsoleError('invalid', 'unknown operation: reload the page')
}

/**
 * Rejects if the cluster has users and the caller is none of them. A status is the cheapest call that needs
 * a user, and needs no quorum. Some versions of etcd deny it to all but root, once they know the user.
 */
export async function checkCaller(name: RequestName, { etcd, options }: Caller): Promise<void> {
  if (name === 'signIn') return
  await etcd.raw.call('etcdserverpb.Maintenance/Status', {}, options).catch((error: unknown) => {
    if (toFailure(error).reason !== 'denied') throw error
  })
}

/** `maxValueBytes` is the size of the largest put that is worth passing on. */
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
    throw new ConsoleError('invalid', 'The request is too large. Nothing was written.')
  const { data, error } = REQUESTS[name].safeParse(parseJson(new TextDecoder().decode(body)))
  if (error === undefined) return data as RequestOf<Name>
  throw invalid(error.issues.map(({ path, message }) => `${path.join('.') || 'it'} ${message}`))
}

function parseJson(text: string): unknown {
  try {
    checkJsonLimits(text, JSON_LIMITS)
    return JSON.parse(text)
  } catch (error) {
    // The parser's own message would quote the text, which may hold a password.
    throw invalid([error instanceof SyntaxError ? 'it is not JSON' : toFailure(error).message])
  }
}

function invalid(faults: readonly string[]): ConsoleError {
  return new ConsoleError(
    'invalid',
    `The request is not valid: ${faults.join('; ')}. Nothing was written.`,
  )
}
