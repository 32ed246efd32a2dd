import { signal } from '@preact/signals'
import type { Failure, Operation, RequestOf, ResponseOf } from '../api.ts'
import { RequestError } from './request-error.ts'
import { login, mustSignIn } from './session.ts'

/** Whether the last request reached the server. */
export const isConnected = signal(true)

export async function request<Name extends Operation>(
  name: Name,
  body: RequestOf<Name>,
  abort?: AbortSignal,
): Promise<ResponseOf<Name>> {
  return (await (await post(name, body, abort)).json()) as ResponseOf<Name>
}

/** Resolves with a successful response. */
export async function post(name: string, body: object, abort?: AbortSignal): Promise<Response> {
  const token = name === 'signIn' ? undefined : login.peek()?.token
  const response = await fetch(`api/${name}`, {
    method: 'POST',
    // Not `authorization`, which a proxy in front may need for itself.
    headers: { 'content-type': 'application/json', ...(token ? { 'x-etcd-token': token } : {}) },
    body: JSON.stringify(body),
    signal: abort ?? null,
  }).catch((error: unknown) => {
    if ((error as Error).name !== 'AbortError') isConnected.value = false
    throw error
  })
  const error = response.ok ? null : await errorOf(response)
  isConnected.value = error?.reason !== 'disconnected'
  if (error === null) return response
  if (error.reason === 'unauthenticated' && token === login.peek()?.token) mustSignIn.value = true
  throw error
}

/** A response that is no `Failure` comes from a proxy, or from a `coracle console` with another address. */
async function errorOf(response: Response): Promise<RequestError> {
  const { status, headers } = response
  const text = await response.text()
  const failure =
    headers.get('content-type') === 'application/json' && (JSON.parse(text) as Partial<Failure>)
  if (failure && failure.reason) return new RequestError(failure.reason, failure.message ?? '')
  return status >= 500
    ? new RequestError('disconnected', `The server does not answer (HTTP ${status}).`)
    : new RequestError(
        'invalid',
        `The request was refused before it reached the cluster (HTTP ${status}).`,
      )
}
