import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { mkdtemp, rm } from 'node:fs/promises'
import { createServer as createHttpServer, request as httpRequest } from 'node:http'
import {
  type ClientHttp2Session,
  type ClientHttp2Stream,
  connect,
  type IncomingHttpHeaders,
} from 'node:http2'
import { request as httpsRequest } from 'node:https'
import { connect as connectPlain, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect as connectSecure } from 'node:tls'
import { gzipSync } from 'node:zlib'
import { until } from '@coracle/tooling-test-support'
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest'
import { FrameType } from '../src/http2/frames.ts'
import { type Call, type GrpcLimits, type GrpcServer, grpcServer } from '../src/index.ts'
import { certify, resumesSession } from '@coracle/tooling-test-support/certificates'
import { bytes, data, frame, headers, message, rawClient } from './raw-client.ts'

const servers: GrpcServer[] = []
const sessions: ClientHttp2Session[] = []
afterEach(async () => {
  for (const session of sessions.splice(0)) session.destroy()
  for (const server of servers.splice(0)) await server[Symbol.asyncDispose]()
})

interface Shared {
  written: number
  queuedBytes: number
  calls: Call[]
  answer: (bytes: Uint8Array) => void
}

async function startServer(
  limits: Partial<GrpcLimits> = {},
  more: Partial<Parameters<typeof grpcServer>[0]> = {},
): Promise<{ server: GrpcServer; shared: Shared }> {
  const shared: Shared = { written: 0, queuedBytes: 0, calls: [], answer: () => {} }
  const server = await grpcServer({
    listen: ['127.0.0.1:0'],
    limits: { shutdownTimeoutMs: 100, ...limits },
    services: {
      '/test.Test/Echo': { kind: 'unary', handle: (request) => request },
      '/test.Test/Who': {
        kind: 'unary',
        handle: (_request, call) => bytes(call.commonName ?? 'nobody'),
      },
      '/test.Test/Wait': {
        kind: 'unary',
        handle: (_request, call) => {
          shared.calls.push(call)
          return new Promise((resolve) => {
            shared.answer = resolve
          })
        },
      },
      '/test.Test/Flood': {
        kind: 'server-stream',
        handle(_request, call) {
          const content = new Uint8Array(10_000)
          const more = (): void => {
            do shared.written += 1
            while (!call.cancelled && call.write(content))
            shared.queuedBytes = Math.max(shared.queuedBytes, call.queuedBytes)
          }
          call.onRoom(more)
          more()
        },
      },
    },
    ...more,
  })
  servers.push(server)
  return { server, shared }
}

function session(server: GrpcServer, options: object = {}): ClientHttp2Session {
  const scheme = 'ca' in options ? 'https' : 'http'
  const opened = connect(`${scheme}://${server.addresses[0]}`, options)
  opened.on('error', () => {})
  sessions.push(opened)
  return opened
}

function open(
  on: ClientHttp2Session,
  method: string,
  headers: IncomingHttpHeaders = {},
): ClientHttp2Stream {
  const stream = on.request({
    ':method': 'POST',
    ':path': `/test.Test/${method}`,
    'content-type': 'application/grpc',
    te: 'trailers',
    ...headers,
  })
  stream.on('error', () => {})
  return stream
}

interface TestResponse {
  readonly status: number
  readonly code: string | undefined
  readonly text: string | undefined
  readonly body: Buffer
}

async function readResponse(stream: ClientHttp2Stream): Promise<TestResponse> {
  const fields: IncomingHttpHeaders = {}
  stream.on('response', (headers) => Object.assign(fields, headers))
  stream.on('trailers', (headers) => Object.assign(fields, headers))
  const pieces: Buffer[] = []
  stream.on('data', (piece: Buffer) => pieces.push(piece))
  await once(stream, 'close')
  return {
    status: Number(fields[':status']),
    code: fields['grpc-status'] as string | undefined,
    text: fields['grpc-message'] as string | undefined,
    body: Buffer.concat(pieces),
  }
}

function sendRequest(
  on: ClientHttp2Session,
  method: string,
  body: Uint8Array,
  headers?: IncomingHttpHeaders,
): Promise<TestResponse> {
  const stream = open(on, method, headers)
  stream.end(body)
  return readResponse(stream)
}

const hello = message(bytes('hello'))

describe('node:http2 client', () => {
  test('gets correct responses with any HPACK table size', async () => {
    const { server } = await startServer()
    for (const headerTableSize of [4_096, 0, 100, 150, 65_536]) {
      const client = session(server, { settings: { headerTableSize } })
      for (let at = 0; at < 3; at += 1) {
        expect(await sendRequest(client, 'Echo', hello)).toMatchObject({
          status: 200,
          code: '0',
          body: Buffer.from(hello),
        })
        expect(await sendRequest(client, 'Nothing', hello)).toMatchObject({ code: '12' })
      }
      client.settings({ headerTableSize: 50 })
      await until(() => client.localSettings.headerTableSize === 50)
      expect(await sendRequest(client, 'Echo', hello)).toMatchObject({ code: '0' })
      client.settings({ headerTableSize: 8_192 })
      await until(() => client.localSettings.headerTableSize === 8_192)
      expect(await sendRequest(client, 'Echo', hello)).toMatchObject({ code: '0' })
    }
  })

  test.each([
    [
      'a content type other than gRPC',
      { 'content-type': 'text/plain' },
      415,
      '3',
      'invalid gRPC request content-type "text/plain"',
    ],
    [
      'a method other than POST',
      { ':method': 'PUT' },
      405,
      '13',
      'Received a HEADERS frame with :method "PUT" which should be POST',
    ],
    ['a malformed deadline', { 'grpc-timeout': '1x' }, 400, '13', 'malformed grpc-timeout: "1x"'],
    [
      'binary metadata that is not base64',
      { 'a-bin': '%' },
      400,
      '13',
      'malformed binary metadata "%25" in header "a-bin"',
    ],
    [
      'an unknown encoding',
      { 'grpc-encoding': 'snappy' },
      200,
      '12',
      'grpc: Decompressor is not installed for grpc-encoding "snappy"',
    ],
  ])('gets the same error as from grpc-go for %s', async (_what, headers, status, code, text) => {
    const { server } = await startServer()
    expect(await sendRequest(session(server), 'Echo', hello, headers)).toMatchObject({
      status,
      code,
      text,
    })
  })

  test.each([
    ['a truncated message', message(new Uint8Array(9)).subarray(0, 8), '13', 'unexpected EOF'],
    ['no message', new Uint8Array(0), '13', 'grpc: expected one request message, received none'],
    [
      'two messages',
      Buffer.concat([hello, hello]),
      '13',
      'grpc: expected one request message, received more',
    ],
    [
      'a compressed message without grpc-encoding',
      Buffer.from([1, 0, 0, 0, 0]),
      '13',
      'grpc: compressed flag set with identity or empty encoding',
    ],
  ])('gets an error status for %s', async (_what, body, code, text) => {
    const { server } = await startServer()
    expect(await sendRequest(session(server), 'Echo', body)).toMatchObject({
      status: 200,
      code,
      text,
    })
  })

  test('can mix compressed and uncompressed messages with gzip encoding, even when fragmented', async () => {
    const { server } = await startServer()
    const client = session(server)
    const body = message(new Uint8Array(300).map((_, at) => at))
    const compressed = message(gzipSync(body.subarray(5)))
    compressed[0] = 1
    for (const sent of [compressed, body]) {
      const whole = await sendRequest(client, 'Echo', sent, { 'grpc-encoding': 'gzip' })
      expect(whole.body.equals(body)).toBe(true)
      const stream = open(client, 'Echo', { 'grpc-encoding': 'gzip' })
      for (const byte of sent) stream.write(Uint8Array.of(byte))
      stream.end()
      expect((await readResponse(stream)).body.equals(body)).toBe(true)
    }
  })

  test('gets an error for a decompression bomb or invalid gzip data', async () => {
    const { server } = await startServer({ maxMessageBytes: 100_000 })
    const client = session(server)
    const send = (compressed: Uint8Array): ReturnType<typeof sendRequest> => {
      const sent = message(compressed)
      sent[0] = 1
      return sendRequest(client, 'Echo', sent, { 'grpc-encoding': 'gzip' })
    }
    expect(await send(gzipSync(new Uint8Array(100_000)))).toMatchObject({ code: '0' })
    expect(await send(gzipSync(new Uint8Array(50_000_000)))).toMatchObject({
      code: '8',
      text: 'grpc: received message after decompression larger than max 100000',
    })
    const { code, text } = await send(bytes('no gzip'))
    expect(code).toBe('13')
    expect(text).toMatch(/^grpc: failed to decompress the received message: /)
  })

  test('receives grpc-accept-encoding after using an unsupported encoding', async () => {
    const { server } = await startServer()
    const [fields] = await once(open(session(server), 'Echo', { 'grpc-encoding': 'x' }), 'response')
    expect(fields).toMatchObject({ 'grpc-accept-encoding': 'identity,gzip' })
  })

  test('can send a message one byte at a time', async () => {
    const { server } = await startServer()
    const client = session(server)
    const body = message(new Uint8Array(300).map((_, at) => at))
    const stream = open(client, 'Echo')
    for (const byte of body) stream.write(Uint8Array.of(byte))
    stream.end()
    expect((await readResponse(stream)).body.equals(body)).toBe(true)
  })

  test('causes backpressure while paused, and receives more data after resuming', async () => {
    const { server, shared } = await startServer({ maxQueuedBytes: 50_000 })
    const client = session(server)
    const stream = open(client, 'Flood')
    stream.pause()
    stream.end(hello)
    await until(() => shared.queuedBytes > 0)
    await sendRequest(client, 'Echo', hello)
    // The bound is the flow-control window plus the send queue plus one message.
    expect(shared.written * 10_005).toBeLessThanOrEqual(65_535 + 50_000 + 10_005)
    expect(shared.queuedBytes).toBeLessThan(60_010)
    const stuck = shared.written
    stream.resume()
    await until(() => shared.written > stuck + 100)
    stream.close()
  })

  test('gets RESOURCE_EXHAUSTED when partial messages exceed the receive buffer', async () => {
    const { server } = await startServer({ maxBufferedBytes: 100_000 })
    const client = session(server)
    const start = message(new Uint8Array(90_000)).subarray(0, 60_000)
    const first = open(client, 'Echo')
    first.write(start)
    const second = open(client, 'Echo')
    second.write(start)
    expect(await readResponse(second)).toMatchObject({
      code: '8',
      text: 'grpc: connection receive buffer exhausted by incomplete messages',
    })
    first.end(new Uint8Array(30_005))
    expect((await readResponse(first)).body).toHaveLength(90_005)
    expect(await sendRequest(client, 'Echo', message(new Uint8Array(90_000)))).toMatchObject({
      code: '0',
    })
  })

  test('gets DEADLINE_EXCEEDED even if it does not enforce the deadline itself', async () => {
    const { server, shared } = await startServer()
    const late = await sendRequest(session(server), 'Wait', hello, { 'grpc-timeout': '30m' })
    expect(late).toMatchObject({ code: '4', text: 'context deadline exceeded' })
    expect(shared.calls[0]).toMatchObject({ cancelled: true })
  })
})

describe('graceful shutdown', () => {
  test('sends GOAWAY, drains in-flight calls and stops accepting connections', async () => {
    const { server, shared } = await startServer({ shutdownTimeoutMs: 60_000 })
    const client = session(server)
    const running = sendRequest(client, 'Wait', hello)
    await until(() => shared.calls.length === 1)
    const goingAway = once(client, 'goaway')
    const stopped = server[Symbol.asyncDispose]()
    await goingAway
    shared.answer(bytes('done'))
    expect((await running).body.subarray(5).toString()).toBe('done')
    await stopped
    expect(client.closed).toBe(true)
    await expect(once(connect(`http://${server.addresses[0]}`), 'connect')).rejects.toThrow(
      'ECONNREFUSED',
    )
  })

  test('aborts calls after the shutdown timeout, and cancels their handlers', async () => {
    const { server, shared } = await startServer({ shutdownTimeoutMs: 20 })
    const client = session(server)
    const running = sendRequest(client, 'Wait', hello)
    await until(() => shared.calls.length === 1)
    await Promise.all([server[Symbol.asyncDispose](), server[Symbol.asyncDispose]()])
    expect(shared.calls[0]).toMatchObject({ cancelled: true })
    expect(await running).toMatchObject({ code: '14' })
  })
})

describe('keepalive and idle timeout', () => {
  test('an idle connection is pinged, and stays open if the client responds', async () => {
    const { server } = await startServer({ keepaliveIntervalMs: 20, keepaliveTimeoutMs: 60_000 })
    const client = session(server)
    for (let at = 0; at < 3; at += 1) await once(client, 'ping')
    expect(await sendRequest(client, 'Echo', hello)).toMatchObject({ code: '0' })
  })

  test('a connection is closed if the client does not acknowledge a keepalive ping', async () => {
    const { server } = await startServer({ keepaliveIntervalMs: 20, keepaliveTimeoutMs: 20 })
    using client = await rawClient(server.addresses[0]!)
    await client.frame(({ type, flags }) => type === FrameType.PING && flags === 0)
    await until(() => client.socket.closed)
  })

  test('a slow upload receives a WINDOW_UPDATE before half the window is used', async () => {
    vi.useFakeTimers({ toFake: ['performance'] })
    onTestFinished(() => void vi.useRealTimers())
    const client = session((await startServer()).server)
    await sendRequest(client, 'Echo', hello)
    const before = client.state.remoteWindowSize!
    vi.advanceTimersByTime(500)
    open(client, 'Echo').write(message(new Uint8Array(100_000)).subarray(0, 16_000))
    await until(() => client.state.remoteWindowSize! > before)
  })

  test('a connection without calls is closed after the idle timeout', async () => {
    // Freeze the clock so that the connection cannot time out before the call completes.
    vi.useFakeTimers({ toFake: ['performance'] })
    onTestFinished(() => void vi.useRealTimers())
    const { server } = await startServer({ maxIdleMs: 30 })
    const client = session(server)
    expect(await sendRequest(client, 'Echo', hello)).toMatchObject({ code: '0' })
    // The idle timer starts at the server's next periodic check.
    await until(() => {
      vi.advanceTimersByTime(31)
      return client.destroyed
    })
  })

  test('a client that pings too often gets GOAWAY with too_many_pings', async () => {
    const { server } = await startServer({ keepaliveMinTimeMs: 60_000 })
    using client = await rawClient(server.addresses[0]!)
    const ping = frame(FrameType.PING, 0, 0, new Uint8Array(8))
    client.send(ping, ping, ping, ping)
    expect(await client.failure()).toEqual({ code: 11, text: 'too_many_pings' })
  })

  test('the minimum ping interval can be set separately for TLS connections', async () => {
    const tls = certify('server', '127.0.0.1')
    const limits = { keepaliveMinTimeMs: 60_000, secureKeepaliveMinTimeMs: 0 }
    const { server } = await startServer(limits, { tls })
    const client = session(server, { ca: tls.cert })
    await once(client, 'connect')
    for (let at = 0; at < 10; at += 1)
      await new Promise<void>((resolve, reject) =>
        client.ping((error) => (error === null ? resolve() : reject(error))),
      )
    expect(await sendRequest(client, 'Echo', hello)).toMatchObject({ code: '0' })
  })

  test('TCP keepalive is enabled on both TLS and plaintext connections', async ({ skip }) => {
    skip(process.platform !== 'linux', 'only Linux has /proc')
    const tls = certify('server', '127.0.0.1')
    const listen = ['http://127.0.0.1:0', 'https://127.0.0.1:0']
    const { server } = await startServer({}, { tls, listen })
    const plain = connect(`http://${server.addresses[0]}`)
    const secure = connect(`https://${server.addresses[1]}`, { ca: tls.cert })
    sessions.push(plain, secure)
    for (const client of [plain, secure])
      expect(await sendRequest(client, 'Echo', hello)).toMatchObject({ code: '0' })
    const ports = [plain, secure].map(({ socket }) => socket.localPort!)
    await until(() => ports.every((port) => keptAlive().includes(port)))
  })

  test('a client may ping after every response, to measure its bandwidth', async () => {
    const { server } = await startServer({ keepaliveMinTimeMs: 60_000 })
    using client = await rawClient(server.addresses[0]!)
    for (let id = 1; id < 40; id += 2) {
      client.send(headers(id), data(id, hello))
      await client.frame(({ type, streamId }) => type === FrameType.DATA && streamId === id)
      await client.pingRoundTrip()
    }
  })
})

/** Remote ports of the sockets on which the operating system runs a keepalive timer. */
function keptAlive(): readonly number[] {
  const KEEPALIVE_TIMER = /^02:/
  const lines = readFileSync('/proc/net/tcp', 'latin1').split('\n').slice(1)
  return lines.flatMap((line) => {
    const [, , remote = '', , , timer = ''] = line.trim().split(/\s+/)
    return KEEPALIVE_TIMER.test(timer) ? [Number.parseInt(remote.split(':')[1]!, 16)] : []
  })
}

describe('protocol detection on one port', () => {
  test('an HTTP/1.1 connection is passed to onHttp1 with no data consumed', async () => {
    const http = createHttpServer((request, response) =>
      response.end(`you asked for ${request.url}`),
    )
    const { server } = await startServer(
      {},
      { onHttp1: (socket) => void http.emit('connection', socket) },
    )
    const [host, port] = server.addresses[0]!.split(':')
    const asked = httpRequest({ host, port, path: '/health', agent: false }).end()
    const [response] = (await once(asked, 'response')) as [NodeJS.ReadableStream]
    const [body] = (await once(response, 'data')) as [Buffer]
    expect(body.toString()).toBe('you asked for /health')
    expect(await sendRequest(session(server), 'Echo', hello)).toMatchObject({ code: '0' })
  })

  test('an HTTP/1.1 connection without a handler is closed', async () => {
    const { server } = await startServer()
    const [host, port] = server.addresses[0]!.split(':')
    await expect(once(httpRequest({ host, port }).end(), 'response')).rejects.toThrow(
      /ECONNRESET|hang up/,
    )
  })

  test('a single port accepts both TLS and plaintext connections', async () => {
    const tls = certify('server', '127.0.0.1')
    const onHttp1 = (socket: Socket): void => void socket.end('HTTP/1.1 204 No Content\r\n\r\n')
    const listen = ['http://127.0.0.1:0', 'https://127.0.0.1:0']
    const { server } = await startServer({ handshakeTimeoutMs: 60_000 }, { tls, listen, onHttp1 })
    const [address, same] = server.addresses
    expect(same).toBe(address)
    for (const client of [connect(`http://${address}`), session(server, { ca: tls.cert })]) {
      sessions.push(client)
      expect(await sendRequest(client, 'Echo', hello)).toMatchObject({ code: '0' })
    }
    for (const [sendRequest, options] of [
      [httpRequest, {}],
      [httpsRequest, { ca: tls.cert }],
    ] as const) {
      const [host, port] = address!.split(':')
      const asked = sendRequest({ host, port, agent: false, ...options }).end()
      const [response] = (await once(asked, 'response')) as [{ statusCode: number }]
      expect(response.statusCode).toBe(204)
    }
  })

  test('the handshake timeout applies on a mixed TLS and plaintext port', async () => {
    const tls = certify('server', '127.0.0.1')
    const listen = ['http://127.0.0.1:0', 'https://127.0.0.1:0']
    const { server } = await startServer({ handshakeTimeoutMs: 20 }, { tls, listen })
    const [host, port] = server.addresses[0]!.split(':')
    const silent = connectPlain({ host: host!, port: Number(port) })
    await once(silent, 'close')
    // Send only the first byte of a TLS handshake.
    const half = connectPlain({ host: host!, port: Number(port) })
    half.on('error', () => {})
    half.write(Uint8Array.of(0x16))
    await once(half, 'close')
  })

  test('a connection rejected by admit is closed immediately', async () => {
    let room = 0
    const { server } = await startServer({}, { admit: () => room-- > 0 })
    const [host, port] = server.addresses[0]!.split(':')
    const client = connectPlain({ host: host!, port: Number(port) })
    client.on('error', () => {})
    await once(client, 'close')
    room = 1
    expect(await sendRequest(session(server), 'Echo', hello)).toMatchObject({ code: '0' })
  })

  test('a client that sends no data is disconnected after the handshake timeout', async () => {
    const { server } = await startServer({ handshakeTimeoutMs: 20 })
    const [host, port] = server.addresses[0]!.split(':')
    const { connect: connectSocket } = await import('node:net')
    const socket = connectSocket({ host, port: Number(port) })
    await once(socket, 'close')
  })
})

describe('TLS', () => {
  const identity = certify('server', '127.0.0.1')
  const alice = certify('alice', '127.0.0.1')

  test('a client is identified by the common name of a verified certificate', async () => {
    const tls = { ...identity, ca: alice.cert, requestCert: true, rejectUnauthorized: false }
    const { server } = await startServer({}, { tls })
    const ca = identity.cert
    const known = await sendRequest(session(server, { ca, ...alice }), 'Who', hello)
    expect(known.body.subarray(5).toString()).toBe('alice')
    const stranger = certify('mallory', '127.0.0.1')
    for (const more of [{}, stranger]) {
      const unknown = await sendRequest(session(server, { ca, ...more }), 'Who', hello)
      expect(unknown.body.subarray(5).toString()).toBe('nobody')
    }
  })

  test('uses the last common name if a certificate has several, as etcd does', async () => {
    const both = certify(['root', 'alice'], '127.0.0.1')
    const { server } = await startServer(
      {},
      { tls: { ...identity, ca: both.cert, requestCert: true } },
    )
    const { body } = await sendRequest(
      session(server, { ca: identity.cert, ...both }),
      'Who',
      hello,
    )
    expect(body.subarray(5).toString()).toBe('alice')
  })

  test('certificates can be rotated without a restart', async () => {
    const { server } = await startServer({}, { tls: identity })
    expect(await sendRequest(session(server, { ca: identity.cert }), 'Echo', hello)).toMatchObject({
      code: '0',
    })
    const renewed = certify('server', '127.0.0.1')
    server.setSecureContext(renewed)
    const client = session(server, { ca: renewed.cert })
    expect(await sendRequest(client, 'Echo', hello)).toMatchObject({ code: '0' })
    const { server: plain } = await startServer()
    expect(() => plain.setSecureContext(renewed)).toThrow(TypeError)
  })

  test.each([
    ['TLSv1.2', true],
    ['TLSv1.3', true],
    ['TLSv1.3', false],
  ] as const)(
    'resumes %s sessions only without client certificates (requestCert: %s)',
    async (maxVersion, requestCert) => {
      const tls = { ...identity, ca: identity.cert }
      const { server } = await startServer({}, { tls: { ...tls, requestCert } })
      const port = Number(server.addresses[0]?.split(':').at(-1))
      expect(await resumesSession(port, { ...tls, maxVersion })).toBe(!requestCert)
      server.setSecureContext(tls)
      expect(await resumesSession(port, { ...tls, maxVersion })).toBe(!requestCert)
    },
  )

  test('is enabled per listener address', async () => {
    const listen = ['127.0.0.1:0', 'http://127.0.0.1:0', 'https://127.0.0.1:0']
    const { server } = await startServer({}, { tls: identity, listen })
    const [first, plain, last] = server.addresses
    const ca = identity.cert
    for (const [address, options] of [
      [first, { ca }],
      [plain, {}],
      [last, { ca }],
    ] as const) {
      const client = session({ ...server, addresses: [address ?? ''] }, options)
      expect(await sendRequest(client, 'Echo', hello)).toMatchObject({ code: '0' })
    }
    await expect(startServer({}, { listen: ['https://127.0.0.1:0'] })).rejects.toThrow(TypeError)
  })

  test('is enabled per Unix socket, and the sockets are removed on shutdown', async ({ skip }) => {
    skip(process.platform === 'win32', 'Windows has no Unix socket files')
    const directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
    try {
      const [plain, secure] = [join(directory, 'plain'), join(directory, 'secure')]
      const listen = [`unix://${plain}`, `unixs://${secure}`]
      const { server } = await startServer({}, { tls: identity, listen })
      expect(server.addresses).toEqual(listen)
      const over = (socket: Socket): ClientHttp2Session => {
        const opened = connect('http://localhost', { createConnection: () => socket })
        sessions.push(opened)
        return opened
      }
      const ca = identity.cert
      const sockets = [
        connectPlain({ path: plain }),
        connectSecure({
          path: secure,
          ca,
          ALPNProtocols: ['h2'],
          checkServerIdentity: () => undefined,
        }),
      ]
      for (const socket of sockets)
        expect(await sendRequest(over(socket), 'Echo', hello)).toMatchObject({ code: '0' })
      for (const client of sessions.splice(0)) client.destroy()
      await server[Symbol.asyncDispose]()
      expect([plain, secure].map((path) => existsSync(path))).toEqual([false, false])
      await expect(startServer({}, { listen: ['unixs://x'] })).rejects.toThrow(TypeError)
    } finally {
      await rm(directory, { recursive: true, force: true })
    }
  })

  test('an async checkClient can reject a client', async () => {
    const refused: string[] = []
    const checkClient = (): unknown => Promise.reject(new Error('not now'))
    const { server } = await startServer(
      {},
      { tls: identity, checkClient, onRefused: ({ message }) => refused.push(message) },
    )
    const client = session(server, { ca: identity.cert })
    await until(() => client.destroyed)
    expect(refused).toEqual(['not now'])
  })

  test('checkClient receives the chain that the client sent', async () => {
    const issuers: unknown[] = []
    const { server } = await startServer(
      {},
      {
        tls: { ...identity, ca: alice.cert, requestCert: true },
        checkClient: (socket) =>
          void issuers.push(socket.getPeerX509Certificate()?.issuerCertificate?.subject),
      },
    )
    const cert = alice.cert + certify('issuer', '127.0.0.1').cert
    await sendRequest(session(server, { ca: identity.cert, ...alice, cert }), 'Echo', hello)
    expect(issuers).toEqual(['CN=issuer'])
  })

  test('rejected clients are reported with their address and certificate', async () => {
    const refused: (readonly [string, string | undefined, string | undefined])[] = []
    const { server } = await startServer(
      {},
      {
        tls: { ...identity, ca: alice.cert, requestCert: true },
        checkClient(socket) {
          throw new Error(`${socket.getPeerX509Certificate()?.subject} may not`)
        },
        onRefused: ({ message }, { remoteAddress }, shown) =>
          refused.push([message, remoteAddress, shown?.subject]),
      },
    )
    const ca = identity.cert
    const known = session(server, { ca, ...alice })
    await until(() => known.destroyed && refused.length === 1)
    session(server, { ca })
    await until(() => refused.length === 2)
    session(server, { ca, ...certify('stranger', '127.0.0.1') })
    await until(() => refused.length === 3)
    session(server, { ca: alice.cert })
    await until(() => refused.length === 4)
    expect(refused).toEqual([
      ['CN=alice may not', '127.0.0.1', 'CN=alice'],
      [expect.stringContaining('peer did not return a certificate'), '127.0.0.1', undefined],
      ['socket hang up', '127.0.0.1', 'CN=stranger'],
      ['socket hang up', '127.0.0.1', undefined],
    ])
  })
})

describe('options', () => {
  test.each([
    ['windowBytes', 1_000],
    ['maxConcurrentStreams', 0],
    ['keepaliveIntervalMs', 1.5],
  ])('rejects %s = %d', async (name, value) => {
    await expect(startServer({ [name]: value })).rejects.toThrow(name)
  })

  test('invalid paths and listener addresses are rejected', async () => {
    const handler = { kind: 'unary', handle: (request: Uint8Array) => request } as const
    await expect(grpcServer({ services: { '/x': handler } })).rejects.toThrow(TypeError)
    await expect(grpcServer({ services: {}, listen: ['localhost'] })).rejects.toThrow(RangeError)
  })

  test('startup fails with EADDRINUSE if any address is in use', async () => {
    const { server } = await startServer()
    const [taken = ''] = server.addresses
    await expect(grpcServer({ services: {}, listen: ['127.0.0.1:0', taken] })).rejects.toThrow(
      'EADDRINUSE',
    )
  })
})
