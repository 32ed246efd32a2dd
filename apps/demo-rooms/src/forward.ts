/** Sends HTTP requests to other processes. */
import { once } from 'node:events'
import { type IncomingMessage, request } from 'node:http'
import { json } from 'node:stream/consumers'
import { HOST, HttpError } from '@coracle/demo-kit'

/** Sends a request to the first of the processes that is running, and returns the response's body. */
export type Forward = (
  ids: readonly string[],
  method: string,
  path: string,
  body?: Uint8Array,
) => Promise<object>

const TIMEOUT_MS = 30_000

export function forwarder(portOf: (id: string) => number): Forward {
  return async (ids, method, path, body) => {
    for (const id of ids)
      try {
        return await send(portOf(id), method, path, body)
      } catch (error) {
        if (error instanceof HttpError) throw error
        // After any other error, a write may have taken effect, so it must not be sent again.
        if ((error as NodeJS.ErrnoException).code !== 'ECONNREFUSED')
          throw new HttpError(503, `the request to ${id} failed: ${String(error)}`)
      }
    throw new HttpError(503, `no connection to ${ids.join(', ')}`)
  }
}

async function send(
  port: number,
  method: string,
  path: string,
  body?: Uint8Array,
): Promise<object> {
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const sending = request({ host: HOST, port, method, path, signal, agent: false }).end(body)
  const [response] = (await once(sending, 'response')) as [IncomingMessage]
  const result = (await json(response)) as { readonly error?: string }
  if (response.statusCode !== 200)
    throw new HttpError(response.statusCode ?? 503, `${result.error}`)
  return result
}
