import { signal } from '@preact/signals'
import type { Failure, Operation, RequestOf, ResponseOf } from '../api.ts'
import { login, mustSignIn } from './session.ts'

/** Whether the last request reached the server. */
export const isConnected = signal(true)

export class RequestError extends Error {
  readonly reason: Failure['reason'] | 'disconnected'

  constructor(reason: RequestError['reason'], message: string) {
    super(message)
    this.reason = reason
  }

  /** Anything but an answer of the server is a broken connection. */
  static of(error: unknown): RequestError {
    return error instanceof RequestError
      ? error
      : new RequestError('disconnected', 'The server does not answer.')
  }

  /** Asking again may help; a write may have been applied. */
  get isTemporary(): boolean {
    return this.reason === 'disconnected' || this.reason === 'unavailable'
  }
}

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
  isConnected.value = true
  if (response.ok) return response
  const { reason, message } = (await response.json()) as Failure
  if (reason === 'unauthenticated' && token === login.peek()?.token) mustSignIn.value = true
  throw new RequestError(reason, message)
}
