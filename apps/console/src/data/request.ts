import { signal } from '@preact/signals'
import type { Operation, RequestName, RequestOf, ResponseOf } from '../api.ts'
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

/** Sends an API request. Rejects on an error status. */
export async function post<Name extends RequestName>(
  name: Name,
  body: RequestOf<Name>,
  abort?: AbortSignal,
): Promise<Response> {
  const token = name === 'signIn' ? undefined : login.peek()?.token
  const response = await fetch(`api/${name}`, {
    method: 'POST',
    headers: {
      'content-type': 'application/json',
      // CSRF protection: cross-origin requests cannot set this header, because it fails the CORS
      // preflight.
      'x-coracle-console': '1',
      // Avoid the `authorization` header, which a reverse proxy may use.
      ...(token ? { 'x-etcd-token': token } : {}),
    },
    body: JSON.stringify(body),
    signal: abort ?? null,
  }).catch((error: unknown) => {
    if ((error as Error).name !== 'AbortError') isConnected.value = false
    throw error
  })
  const error = response.ok ? null : await RequestError.read(response)
  isConnected.value = error?.reason !== 'disconnected'
  if (error === null) return response
  if (error.reason === 'unauthenticated' && token === login.peek()?.token) mustSignIn.value = true
  throw error
}
