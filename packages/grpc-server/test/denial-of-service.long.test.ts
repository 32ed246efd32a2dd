/** Tests the mitigations for known HTTP/2 denial-of-service attacks against a local test server. */
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { until } from '@coracle/tooling-test-support'
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest'
import { ErrorCode, Flag, FrameType } from '../src/http2/frames.ts'
import { type GrpcServer, grpcServer, type GrpcServerOptions } from '../src/index.ts'
import {
  block,
  bytes,
  data,
  frame,
  headers,
  join,
  message,
  PREFACE,
  type RawClient,
  rawClient,
  REQUEST,
  requestWith,
  SETTINGS,
  uint32,
} from './raw-client.ts'

const { DATA, HEADERS, PRIORITY, RST_STREAM, PING, WINDOW_UPDATE, CONTINUATION } = FrameType
const { ENHANCE_YOUR_CALM } = ErrorCode

const services: GrpcServerOptions['services'] = {
  '/test.Test/Echo': { kind: 'unary', handle: (request) => request },
  '/test.Test/Open': {
    kind: 'duplex',
    handle: (call) => call.receive({ message() {}, end() {} }),
  },
  '/test.Test/Chat': {
    kind: 'duplex',
    handle(call) {
      call.receive({ message: (said) => void call.write(said), end: () => call.end() })
    },
  },
}

let server: GrpcServer

beforeAll(async () => {
  server = await grpcServer({
    listen: ['127.0.0.1:0'],
    limits: { shutdownTimeoutMs: 50, keepaliveMinTimeMs: 0, maxHeaderListBytes: 4_096 },
    services,
  })
})
afterAll(() => server[Symbol.asyncDispose]())

// Freeze the clock, or the token buckets could refill faster than a slow machine drains them.
beforeEach(() => void vi.useFakeTimers({ toFake: ['performance'] }))
afterEach(() => void vi.useRealTimers())

const start = (): Promise<RawClient> => rawClient(server.addresses[0] ?? '')
const repeat = (count: number, piece: Uint8Array): Uint8Array =>
  join(...Array.from({ length: count }, () => piece))

const echo = message(bytes('hello'))
const request = (streamId: number): Uint8Array => join(headers(streamId), data(streamId, echo))
const OPEN = requestWith({ ':path': '/test.Test/Open' })
const ping = frame(PING, 0, 0, new Uint8Array(8))
const cancel = (streamId: number): Uint8Array => frame(RST_STREAM, 0, streamId, uint32(8))

describe('flood protection', () => {
  test.each([
    ['a PING flood (CVE-2019-9512)', ping],
    ['a SETTINGS flood (CVE-2019-9515)', SETTINGS],
    ['a PRIORITY flood (CVE-2019-9513)', frame(PRIORITY, 0, 1, new Uint8Array(5))],
    ['a flood of unknown frames', frame(0x42, 0, 0)],
  ])('closes the connection on %s', async (_attack, piece) => {
    using client = await start()
    client.send(repeat(1_500, piece))
    expect((await client.failure()).code).toBe(ENHANCE_YOUR_CALM)
  })

  test('closes the connection on a flood of empty DATA frames (CVE-2019-9518)', async () => {
    using client = await start()
    client.send(headers(1, OPEN), repeat(1_500, data(1, new Uint8Array(0), 0)))
    expect((await client.failure()).code).toBe(ENHANCE_YOUR_CALM)
  })

  test.each([
    ['with data', new Uint8Array(1_000)],
    ['of empty frames', new Uint8Array(0)],
  ])(
    'closes the connection on a CONTINUATION flood %s (CVE-2023-45288)',
    async (_kind, fragment) => {
      using client = await start()
      client.send(headers(1, REQUEST, 0), repeat(1_500, frame(CONTINUATION, 0, 1, fragment)))
      expect((await client.failure()).code).toBe(ENHANCE_YOUR_CALM)
    },
  )

  test('closes the connection on a Rapid Reset attack (CVE-2023-44487)', async () => {
    using client = await start()
    for (let id = 1; id < 16_000; id += 2) client.send(headers(id, OPEN), cancel(id))
    expect((await client.failure()).code).toBe(ENHANCE_YOUR_CALM)
  })

  test.each([
    ['WINDOW_UPDATE by 0', (id: number) => frame(WINDOW_UPDATE, 0, id, uint32(0))],
    ['a window overflow', (id: number) => frame(WINDOW_UPDATE, 0, id, uint32(0x7fff_ffff))],
    ['a PRIORITY of invalid length', (id: number) => frame(PRIORITY, 0, id, new Uint8Array(4))],
    ['DATA after END_STREAM', (id: number) => join(data(id, echo), data(id, echo))],
  ])(
    'closes the connection on a MadeYouReset attack using %s (CVE-2025-8671)',
    async (_error, invalid) => {
      using client = await start()
      for (let id = 1; id < 16_000; id += 2) client.send(headers(id, OPEN), invalid(id))
      expect((await client.failure()).code).toBe(ENHANCE_YOUR_CALM)
    },
  )
})

describe('HPACK bomb (CVE-2016-6581)', () => {
  const VALUE_BYTES = 4_000
  /** Adds one large field to the dynamic table, and refers to it `references` times. */
  const bomb = (references: number): Uint8Array => {
    const rest = VALUE_BYTES - 0x7f
    const length = Uint8Array.of(0x7f, (rest & 0x7f) | 0x80, rest >> 7)
    const field = join(Uint8Array.of(0x40, 1), bytes('a'), length, bytes('x'.repeat(VALUE_BYTES)))
    return join(block(REQUEST), field, new Uint8Array(references).fill(0x80 | 62))
  }

  test('resets only the offending stream when a frame expands to 40 MB', async () => {
    using client = await start()
    client.send(frame(HEADERS, Flag.END_HEADERS, 1, bomb(10_000)))
    expect(await client.reset(1)).toBe(ENHANCE_YOUR_CALM)
    client.send(request(3))
    await client.frame(({ type, streamId }) => type === DATA && streamId === 3)
  })

  test('closes the connection after repeated attempts', async () => {
    using client = await start()
    client.send(frame(HEADERS, Flag.END_HEADERS, 1, bomb(1)))
    const again = join(block(REQUEST), Uint8Array.of(0x80 | 62, 0x80 | 62))
    for (let id = 3; id < 16_000; id += 2) client.send(frame(HEADERS, Flag.END_HEADERS, id, again))
    expect((await client.failure()).code).toBe(ENHANCE_YOUR_CALM)
  })
})

describe('rate limit exemptions', () => {
  test('allows bandwidth estimation PINGs sent in response to data', async () => {
    using client = await start()
    client.send(headers(1, requestWith({ ':path': '/test.Test/Chat' })))
    client.send(repeat(2_000, join(data(1, message(bytes('.')), 0), ping)))
    await client.pingRoundTrip()
    client.send(repeat(1_500, ping))
    expect((await client.failure()).code).toBe(ENHANCE_YOUR_CALM)
  })

  test('allows one late RST_STREAM per closed stream', async () => {
    using client = await start()
    const unknown = requestWith({ ':path': '/test.Test/Unknown' })
    for (let id = 1; id < 4_000; id += 2) client.send(headers(id, unknown), cancel(id))
    await client.pingRoundTrip()
    client.send(repeat(1_500, cancel(1)))
    expect((await client.failure()).code).toBe(ENHANCE_YOUR_CALM)
  })
})

describe('resets of many open streams', () => {
  const CHAT = requestWith({ ':path': '/test.Test/Chat' })
  const answered = (id: number): Uint8Array => join(headers(id, CHAT), data(id, echo, 0))
  const answeredHttp = (id: number): Uint8Array =>
    headers(id, requestWith({ 'content-type': 'application/json' }))
  const unanswered = (id: number): Uint8Array => headers(id, OPEN)
  const invalid = (id: number): Uint8Array => frame(WINDOW_UPDATE, 0, id, uint32(0))

  /** Opens more streams than the burst limit, and resets them after `ageMs`. */
  async function resetAll(open: typeof cancel, ageMs: number, reset: typeof cancel): Promise<void> {
    using client = await rawClient(strict.addresses[0] ?? '')
    const ids = Array.from({ length: 20 }, (_, at) => 2 * at + 1)
    client.send(...ids.map(open))
    await client.pingRoundTrip()
    vi.advanceTimersByTime(ageMs)
    client.send(...ids.map(reset))
    await client.pingRoundTrip().catch(async () => {
      throw new Error((await client.failure()).text)
    })
  }

  let strict: GrpcServer
  beforeAll(async () => {
    strict = await grpcServer({
      listen: ['127.0.0.1:0'],
      limits: { shutdownTimeoutMs: 50, keepaliveMinTimeMs: 0, maxResetsPerSecond: 1 },
      services,
      onHttp2: (_request, response) => void response.write('.'),
    })
  })
  afterAll(() => strict[Symbol.asyncDispose]())

  test.each([
    ['gRPC calls', answered],
    ['HTTP requests', answeredHttp],
  ])('allows cancelling %s that were answered a second ago', async (_kind, open) => {
    await expect(resetAll(open, 1_000, cancel)).resolves.toBeUndefined()
  })

  test.each([
    ['were answered only just now', answered, 999, cancel],
    ['were never answered', unanswered, 1_000, cancel],
    ['are reset by invalid frames', answered, 1_000, invalid],
  ])('closes the connection if the streams %s', async (_kind, open, ageMs, reset) => {
    await expect(resetAll(open, ageMs, reset)).rejects.toThrow('too many streams reset')
  })
})

test('stops reading from a client that does not read its responses (CVE-2019-9517)', async () => {
  await using server = await grpcServer({
    services: { '/test.Test/Echo': { kind: 'unary', handle: (sent) => sent } },
    limits: { shutdownTimeoutMs: 0, keepaliveMinTimeMs: 0 },
  })
  const socket = new UnreadSocket()
  server.accept(socket as unknown as Socket)
  socket.push(join(PREFACE, SETTINGS))
  // Each request resets the control frame rate limit.
  const pings = repeat(500, ping)
  for (let id = 1; !socket.isPaused() && id < 2_000; id += 2) {
    socket.push(join(frame(WINDOW_UPDATE, 0, 0, uint32(echo.length)), request(id), pings))
    await new Promise(setImmediate)
  }
  expect(socket.isPaused()).toBe(true)
  expect(socket.writableLength).toBeLessThan(2 << 20)
  socket.startReading()
  await until(() => !socket.isPaused())
})

/** A connection whose client reads nothing until `startReading`. */
class UnreadSocket extends Duplex {
  startReading = (): void => {}
  #isRead = false

  override _read(): void {}

  override _write(_bytes: Uint8Array, _encoding: string, callback: () => void): void {
    this.startReading = () => {
      this.#isRead = true
      callback()
    }
    if (this.#isRead) callback()
  }
}
