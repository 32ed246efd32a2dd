/** Requests between members: HTTP/1 on the port of the transport, behind its TLS. */
import { once } from 'node:events'
import {
  type ClientRequest,
  createServer,
  type IncomingMessage,
  request as plainRequest,
} from 'node:http'
import { type RequestOptions, request as secureRequest } from 'node:https'
import type { Socket } from 'node:net'
import type { TlsMaterial } from '@coracle/transport-tcp'
import type { Endpoint } from './network.ts'

const PATH = '/coracle/cluster/v1'

/** A reply holds a membership, with up to 1024 removed members. */
const MAX_BODY_LENGTH = 1 << 20

/** Returns the `onHttp` of a transport, which owns and closes the sockets. */
export function serveRequests({ reply, timeoutMs }: Endpoint): (socket: Socket) => void {
  const server = createServer((request, response) => {
    response.setHeader('connection', 'close')
    if (request.method !== 'POST' || request.url !== PATH) response.writeHead(404).end()
    else
      bodyOf(request)
        .then(reply)
        .then(
          (body) => response.end(body),
          (error: Error) => response.writeHead(400).end(error.message),
        )
  })
  server.timeout = timeoutMs
  return (socket) => server.emit('connection', socket)
}

export class HttpClient {
  readonly #tls: TlsMaterial | undefined
  readonly #timeoutMs: number
  readonly #open = new Set<ClientRequest>()

  constructor(tls: TlsMaterial | undefined, timeoutMs: number) {
    this.#tls = tls
    this.#timeoutMs = timeoutMs
  }

  async post(
    to: Pick<RequestOptions, 'host' | 'port' | 'servername'>,
    body: string,
  ): Promise<string> {
    const tls = this.#tls
    const options = { ...to, method: 'POST', path: PATH, agent: false, timeout: this.#timeoutMs }
    const request =
      tls === undefined
        ? plainRequest(options)
        : secureRequest({ ...options, ...tls, ...tls.whenCalling })
    request.on('timeout', () => request.destroy(new Error('timed out')))
    // After the headers, reading the body reports the failure.
    request.on('error', () => {})
    this.#open.add(request)
    try {
      const [response] = (await once(request.end(body), 'response')) as [IncomingMessage]
      const reply = await bodyOf(response)
      if (response.statusCode === 200) return reply
      throw new Error(`status ${response.statusCode}: ${reply.slice(0, 300)}`)
    } finally {
      this.#open.delete(request)
    }
  }

  close(): void {
    for (const request of this.#open) request.destroy(new Error('this member has stopped'))
  }
}

async function bodyOf(message: IncomingMessage): Promise<string> {
  let body = ''
  for await (const chunk of message.setEncoding('utf8')) {
    body += chunk as string
    if (body.length > MAX_BODY_LENGTH) throw new RangeError('the body is too large')
  }
  return body
}
