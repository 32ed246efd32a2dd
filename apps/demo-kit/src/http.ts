/** A minimal HTTP router, in place of a web framework. */
import { once } from 'node:events'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { Readable } from 'node:stream'
import { KvError } from '@coracle/kv-state-machine'
import { RaftError } from '@coracle/raft-core'
import { HOST } from './config.ts'

interface RouteInput {
  /** The decoded path after its first segment. */
  readonly name: string
  readonly query: Readonly<Record<string, string>>
  readonly body: Buffer
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal
  /** Adds a header to the response. */
  readonly setHeader: (name: string, value: string) => void
}

/**
 * Handlers keyed by route pattern, such as `PUT /kv/:name?ttl`. Bytes and streams are sent unchanged,
 * other async iterables as NDJSON, and other results as JSON.
 */
export type Routes = Readonly<Record<string, (input: RouteInput) => object>>

const MAX_BODY_BYTES = 1 << 20

export class HttpError extends Error {
  readonly status: number

  constructor(status: number, message: string) {
    super(message)
    this.status = status
  }
}

export async function serve(port: number, routes: Routes): Promise<AsyncDisposable> {
  const server = createServer((request, response) => {
    const abort = new AbortController()
    response.on('close', () => abort.abort())
    const setHeader = response.setHeader.bind(response)
    dispatch(routes, request, { signal: abort.signal, setHeader })
      .then((result) => send(response, result, abort.signal))
      .catch((error: Error) => sendError(response, error))
  })
  await once(server.listen(port, HOST), 'listening')
  return {
    async [Symbol.asyncDispose]() {
      const closed = once(server.close(), 'close')
      server.closeAllConnections()
      await closed
    },
  }
}

async function dispatch(
  routes: Routes,
  request: IncomingMessage,
  connection: Pick<RouteInput, 'signal' | 'setHeader'>,
): Promise<object> {
  // There is no authentication, so web pages must not reach this port, even by DNS rebinding.
  const { host = '', origin } = request.headers
  if (origin !== undefined || ![HOST, 'localhost'].includes(host.replace(/:\d+$/, '')))
    throw new HttpError(403, 'cross-origin requests and other host names are not allowed')
  const [, resource, name = '', search] = /^\/([^/?]*)\/?([^?]*)(.*)/.exec(request.url ?? '') ?? []
  const route = `${request.method} /${resource}${name === '' ? '' : '/:name'}`
  const query = Object.fromEntries(new URLSearchParams(search))
  for (const [pattern, handler] of Object.entries(routes)) {
    const [path, ...parameters] = pattern.split(/[?&]/)
    if (path !== route) continue
    const unknown = Object.keys(query).find((parameter) => !parameters.includes(parameter))
    if (unknown !== undefined)
      throw new HttpError(400, `unknown parameter ${unknown}: use ${pattern}`)
    const body = await readBody(request)
    return handler({ name: decodeURIComponent(name), query, body, ...connection })
  }
  throw new HttpError(404, `unknown route: use ${Object.keys(routes).join(', ')}`)
}

function readBody(request: IncomingMessage): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const chunks: Buffer[] = []
    let size = 0
    request.on('data', (chunk: Buffer) => {
      size += chunk.length
      if (size <= MAX_BODY_BYTES) chunks.push(chunk)
      else reject(new HttpError(413, `the body must have at most ${MAX_BODY_BYTES} bytes`))
    })
    request.on('end', () => resolve(Buffer.concat(chunks))).on('error', reject)
  })
}

async function send(response: ServerResponse, result: object, signal: AbortSignal): Promise<void> {
  if (result instanceof Uint8Array) {
    if (!response.hasHeader('content-type'))
      response.setHeader('content-type', 'application/octet-stream')
    response.end(result)
  } else if (result instanceof Readable) {
    // The header waits for the first chunk, so that an early error gets its status code.
    response.setHeader('content-type', 'application/octet-stream')
    try {
      for await (const chunk of result)
        if (!response.write(chunk)) await once(response, 'drain', { signal })
    } catch (error) {
      // A partial download must not look complete.
      if (response.headersSent) response.destroy()
      throw error
    }
    response.end()
  } else if (Symbol.asyncIterator in result) {
    response.writeHead(200, { 'content-type': 'application/x-ndjson' }).flushHeaders()
    for await (const item of result as AsyncIterable<object>)
      if (!response.write(toLine(item))) await once(response, 'drain', { signal })
    response.end()
  } else {
    response.writeHead(200, { 'content-type': 'application/json' }).end(toLine(result))
  }
}

function sendError(response: ServerResponse, error: Error): void {
  const { code, leader } = error as Partial<RaftError>
  if (!response.headersSent)
    response.writeHead(toStatus(error), { 'content-type': 'application/json' })
  response.end(toLine({ error: error.message, code, leader }))
}

function toStatus(error: Error): number {
  if (error instanceof HttpError) return error.status
  if (error instanceof RangeError || error instanceof URIError) return 400
  if (error instanceof KvError) return 409
  if (!(error instanceof RaftError)) return 500
  return error.code === 'MEMBERSHIP_CHANGE_REFUSED' ? 409 : 503
}

function toLine(value: object): string {
  return `${JSON.stringify(value)}\n`
}
