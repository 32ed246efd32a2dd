/**
 * Liveness tests on real sockets. Every response must arrive, regardless of size or reader speed.
 */
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { type ClientHttp2Session, connect, type OutgoingHttpHeaders } from 'node:http2'
import { connect as connectPlain } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { certify } from '@coracle/tooling-test-support/certificates'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { type GrpcServer, grpcServer, type ServerStreamCall } from '../src/index.ts'
import { message } from './raw-client.ts'

const PREFIX_BYTES = 5
const TOTAL_BYTES = 1 << 20
/** Large enough that no WINDOW_UPDATE is sent, which could mask a lost wakeup. */
const WIDE_WINDOW_BYTES = 1 << 30
/**
 * Boundary sizes: zero-copy threshold, frame size, stream queue limit and connection buffer limit.
 */
const THRESHOLDS = [4 << 10, 16 << 10, 64 << 10, 256 << 10]
const SIZES = [300, 2_000, ...THRESHOLDS.flatMap((at) => [at - PREFIX_BYTES, at, at + 1]), 3 << 19]

const countOf = (size: number): number => Math.ceil(TOTAL_BYTES / size)

function writeMessages(size: number, call: ServerStreamCall): void {
  const content = new Uint8Array(size)
  let left = countOf(size)
  const more = (): void => {
    while (left-- > 0) if (!call.write(content)) return
    call.end()
  }
  call.onRoom(more)
  more()
}

function* piecesOf(size: number): Generator<Uint8Array> {
  const piece = new Uint8Array(size)
  for (let left = countOf(size); left > 0; left--) yield piece
}

/** Reader delay strategies, called after each chunk. */
const PACES: Record<string, (nth: number) => Promise<void>> = {
  fast: async () => {},
  slow: () => setImmediate(),
  async pausing(nth) {
    if (nth % 8 === 0) for (let turn = 0; turn < 50; turn++) await setImmediate()
  },
}

describe.each(['TCP', 'TLS', 'a Unix socket'])('over %s', (carrier) => {
  let directory: string
  let server: GrpcServer
  let dial: (options: object) => ClientHttp2Session

  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'grpc-server-'))
    const path = join(directory, 's')
    const tls = certify('server', '127.0.0.1')
    server = await grpcServer({
      listen: [carrier === 'a Unix socket' ? `unix://${path}` : '127.0.0.1:0'],
      ...(carrier === 'TLS' && { tls }),
      limits: { shutdownTimeoutMs: 50 },
      services: {
        '/test.Test/Messages': {
          kind: 'server-stream',
          handle: (_, call) => writeMessages(Number(call.metadata('size')), call),
        },
        '/test.Test/Long': {
          kind: 'unary',
          handle(_, call) {
            const size = Number(call.metadata('size'))
            return { byteLength: size * countOf(size), pieces: () => piecesOf(size) }
          },
        },
      },
      onHttp2(request, response) {
        for (const piece of piecesOf(Number(request.headers['size']))) response.write(piece)
        response.end()
      },
    })
    dial = (options) =>
      carrier === 'a Unix socket'
        ? connect('http://localhost', { ...options, createConnection: () => connectPlain(path) })
        : connect(`${carrier === 'TLS' ? 'https' : 'http'}://${server.addresses[0]}`, {
            ...options,
            ca: tls.cert,
          })
  })
  afterAll(async () => {
    await server[Symbol.asyncDispose]()
    await rm(directory, { recursive: true })
  })

  describe.each([65_535, WIDE_WINDOW_BYTES])('with windows of %i bytes', (windowBytes) => {
    test.for(Object.entries(PACES))(
      'a %s reader receives complete streams, large messages and HTTP bodies',
      async ([, pace], { onTestFinished }) => {
        const session = dial({ settings: { initialWindowSize: windowBytes } })
        onTestFinished(() => session.destroy())
        await once(session, 'connect')
        session.setLocalWindowSize(windowBytes)
        const receivedBytes = async (headers: OutgoingHttpHeaders): Promise<number> => {
          const stream = session.request({ ':method': 'POST', ...headers })
          stream.end(message(new Uint8Array()))
          let [bytes, nth] = [0, 0]
          for await (const chunk of stream as AsyncIterable<Uint8Array>) {
            bytes += chunk.length
            await pace(nth++)
          }
          return bytes
        }
        for (const size of SIZES) {
          const count = countOf(size)
          const grpc = { 'content-type': 'application/grpc', size }
          expect([
            await receivedBytes({ ...grpc, ':path': '/test.Test/Messages' }),
            await receivedBytes({ ...grpc, ':path': '/test.Test/Long' }),
            await receivedBytes({ ':path': '/body', size }),
          ]).toEqual([count * (PREFIX_BYTES + size), PREFIX_BYTES + count * size, count * size])
        }
      },
    )
  })
})
