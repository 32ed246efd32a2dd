import { once } from 'node:events'
import { until } from '@coracle/tooling-test-support'
import * as fc from 'fast-check'
import { LONG } from '@coracle/tooling-vitest/long'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { ErrorCode, FrameType } from '../src/http2/frames.ts'
import {
  Code,
  type DuplexCall,
  type GrpcServer,
  grpcServer,
  type LongMessage,
} from '../src/index.ts'
import { SendQueue } from '../src/stream/send-queue.ts'
import {
  bytes,
  frame,
  headers,
  join,
  message,
  PREFACE,
  type RawClient,
  rawClient,
  requestWith,
  SETTINGS,
  setting,
  uint32,
} from './raw-client.ts'

const MAX_FRAME_BYTES = 16_384
const OPEN = requestWith({ ':path': '/test.Test/Open' })

const calls: DuplexCall[] = []
let server: GrpcServer

beforeAll(async () => {
  const handle = (call: DuplexCall): void => {
    calls.push(call)
    call.receive({ message() {}, end() {} })
  }
  server = await grpcServer({
    listen: ['127.0.0.1:0'],
    limits: { shutdownTimeoutMs: 50 },
    services: { '/test.Test/Open': { kind: 'duplex', handle } },
  })
})
afterAll(() => server[Symbol.asyncDispose]())

/**
 * Connects a client and opens `count` calls. The server-side call objects are stored in `calls`.
 */
async function opened(count: number, greeting: Uint8Array = SETTINGS): Promise<RawClient> {
  calls.length = 0
  const client = await rawClient(server.addresses[0] ?? '', join(PREFACE, greeting))
  for (let at = 0; at < count; at += 1) client.send(headers(1 + 2 * at, OPEN))
  await client.pingRoundTrip()
  return client
}

/** The payloads of the DATA frames received on a stream. */
function payloads(client: RawClient, streamId: number): Uint8Array[] {
  return client.received
    .filter((each) => each.type === FrameType.DATA && each.streamId === streamId)
    .map(({ payload }) => payload)
}

/** Waits for `length` bytes of a stream. A busy server yields between frames, so a ping can overtake them. */
async function receive(client: RawClient, streamId: number, length: number): Promise<Uint8Array> {
  await until(() => join(...payloads(client, streamId)).length >= length)
  return join(...payloads(client, streamId))
}

const numbered = (number: number, length: number): Uint8Array =>
  new Uint8Array(length).fill(number % 251)

describe('write coalescing', () => {
  test('batches messages into DATA frames up to the maximum frame size', async () => {
    using client = await opened(1)
    const messages = Array.from({ length: 100 }, (_, at) => numbered(at, 300))
    for (const each of messages) calls[0]!.write(each)
    await client.pingRoundTrip()
    const frames = payloads(client, 1)
    expect(join(...frames)).toEqual(join(...messages.map(message)))
    expect(frames.length).toBeLessThan(5)
    for (const each of frames) expect(each.length).toBeLessThanOrEqual(MAX_FRAME_BYTES)
  })

  test('keeps interleaved writes to different streams separate', async () => {
    using client = await opened(2)
    for (let at = 0; at < 10; at += 1) for (const call of calls) call.write(numbered(at, 10))
    await client.pingRoundTrip()
    const expected = join(...Array.from({ length: 10 }, (_, at) => message(numbered(at, 10))))
    for (const id of [1, 3]) expect(join(...payloads(client, id))).toEqual(expected)
  })

  test('preserves order when mixing small messages with large zero-copy messages', async () => {
    using client = await opened(1)
    const messages = [10, 10, 9_000, 10, 9_000, 9_000, 10].map((length, at) => numbered(at, length))
    for (const each of messages) calls[0]!.write(each)
    await client.pingRoundTrip()
    expect(join(...payloads(client, 1))).toEqual(join(...messages.map(message)))
  })

  test('batches messages that were blocked by flow control', LONG, async () => {
    using client = await opened(1, frame(FrameType.SETTINGS, 0, 0, setting(4, 0)))
    const messages = Array.from({ length: 100 }, (_, at) => numbered(at, 300))
    let taken = 0
    for (const each of messages) calls[0]!.write(each, () => (taken += 1))
    await client.pingRoundTrip()
    expect(taken).toBe(0)
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(1_000)))
    await client.pingRoundTrip()
    // The 1,000-byte window fits three 305-byte messages and part of a fourth.
    expect(taken).toBe(3)
    expect(payloads(client, 1)).toHaveLength(1)
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(1 << 20)))
    const expected = join(...messages.map(message))
    expect(await receive(client, 1, expected.length)).toEqual(expected)
    expect(taken).toBe(100)
    expect(payloads(client, 1)).toHaveLength(3)
  })
})

test('re-entrant pause and resume do not duplicate messages', async () => {
  using client = await opened(1)
  const call = calls[0]!
  const received: number[] = []
  call.receive({
    message([number = 0]) {
      received.push(number)
      call.pause()
      call.resume()
    },
    end() {},
  })
  call.pause()
  for (const each of [1, 2, 3]) client.send(frame(FrameType.DATA, 0, 1, message(numbered(each, 1))))
  await client.pingRoundTrip()
  call.resume()
  expect(received).toEqual([1, 2, 3])
})

function long(parts: readonly Uint8Array[]): LongMessage {
  return { byteLength: join(...parts).length, pieces: () => parts[Symbol.iterator]() }
}

describe('lazily encoded message', () => {
  const PIECES = Array.from({ length: 20 }, (_, at) => numbered(at, 10_000))

  test('is encoded at most one window ahead of flow control', async () => {
    using client = await opened(1)
    let made = 0
    function* pieces(): Generator<Uint8Array> {
      for (const piece of PIECES) {
        made += 1
        yield piece
      }
    }
    calls[0]!.write({ byteLength: 200_000, pieces })
    await until(() => made > 7)
    await client.pingRoundTrip()
    expect(join(...payloads(client, 1))).toHaveLength(65_535)
    expect(made).toBe(14)
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(1 << 20)))
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(1 << 20)))
    const expected = message(join(...PIECES))
    expect(Buffer.compare(await receive(client, 1, expected.length), expected)).toBe(0)
  })

  test('yields to the event loop even when flow control does not block', async () => {
    using client = await opened(1)
    const all = 1 << 24
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 0, uint32(all)))
    client.send(frame(FrameType.WINDOW_UPDATE, 0, 1, uint32(all)))
    await client.pingRoundTrip()
    const madeInTurn = new Map<number, number>()
    let turn = 0
    const counting = setInterval(() => (turn += 1), 0)
    function* pieces(): Generator<Uint8Array> {
      for (const piece of PIECES) {
        madeInTurn.set(turn, (madeInTurn.get(turn) ?? 0) + 1)
        for (const began = performance.now(); performance.now() < began + 2;);
        yield piece
      }
    }
    calls[0]!.write({ byteLength: 200_000, pieces })
    await until(() => join(...payloads(client, 1)).length > 200_000)
    clearInterval(counting)
    expect(Math.max(...madeInTurn.values())).toBeLessThan(PIECES.length / 2)
  })

  test('is rejected if its size overflows the length prefix', async () => {
    using _ = await opened(1)
    expect(() => calls[0]!.write({ ...long([]), byteLength: 2 ** 32 })).toThrow(
      expect.objectContaining({ code: Code.RESOURCE_EXHAUSTED }),
    )
  })

  test.each([
    ['REFUSED_STREAM', {}],
    ['INTERNAL_ERROR', { isRepeatable: false }],
  ] as const)(
    'resets its stream with %s on failure, without affecting other streams',
    async (code, kind) => {
      using client = await opened(2)
      function* pieces(): Generator<Uint8Array> {
        yield numbered(1, 20_000)
        throw new Error('compacted')
      }
      calls[0]!.write({ byteLength: 40_000, pieces, ...kind })
      calls[1]!.write(bytes('other'))
      await client.pingRoundTrip()
      const resets = client.received.filter(({ type }) => type === FrameType.RST_STREAM)
      expect(resets.map(({ streamId, payload }) => [streamId, ...payload])).toEqual([
        [1, 0, 0, 0, ErrorCode[code]],
      ])
      expect(join(...payloads(client, 3))).toEqual(message(bytes('other')))
    },
  )
})

describe('interrupted calls', () => {
  const TIMED = requestWith({ ':path': '/test.Test/Open', 'grpc-timeout': '50m' })
  /** A window that fits exactly two 10-byte messages. */
  const WINDOW = frame(FrameType.SETTINGS, 0, 0, setting(4, 30))
  const typesOn = ({ received }: RawClient): number[] =>
    received.filter(({ streamId }) => streamId === 1).map(({ type }) => type)

  /** Starts a server that responds to each call with messages of the given lengths. */
  function startRespondingServer(lengths: readonly number[]): Promise<GrpcServer> {
    const handle = (call: DuplexCall): void => {
      for (const length of lengths) call.write(numbered(1, length))
    }
    return grpcServer({
      listen: ['127.0.0.1:0'],
      limits: { shutdownTimeoutMs: 1 },
      services: { '/test.Test/Open': { kind: 'duplex', handle } },
    })
  }

  test.each([
    ['a message', [10, 11]],
    ['a length prefix', [10, 8, 10]],
  ])('a deadline in the middle of %s resets the stream without trailers', async (_, lengths) => {
    await using own = await startRespondingServer(lengths)
    using client = await rawClient(own.addresses[0]!, join(PREFACE, WINDOW, headers(1, TIMED)))
    expect(await client.reset(1)).toBe(ErrorCode.CANCEL)
    expect(typesOn(client).slice(-2)).toEqual([FrameType.DATA, FrameType.RST_STREAM])
  })

  test('a deadline at a message boundary sends DEADLINE_EXCEEDED trailers', async () => {
    await using own = await startRespondingServer([10, 10, 10])
    using client = await rawClient(own.addresses[0]!, join(PREFACE, WINDOW, headers(1, TIMED)))
    expect(await client.reset(1)).toBe(ErrorCode.NO_ERROR)
    const blocks = client.received.filter(({ type }) => type === FrameType.HEADERS)
    expect(blocks.map((each) => client.fields(each)['grpc-status'])).toEqual([undefined, '4'])
  })

  test('a shutdown mid-message closes the connection without RST_STREAM, so the client retries', async () => {
    await using own = await startRespondingServer([100])
    using client = await rawClient(own.addresses[0]!, join(PREFACE, WINDOW, headers(1, OPEN)))
    await client.pingRoundTrip()
    await Promise.all([once(client.socket, 'close'), own[Symbol.asyncDispose]()])
    expect(typesOn(client)).toEqual([FrameType.HEADERS, FrameType.DATA])
  })
})

describe('multi-chunk message', () => {
  const PARTS = [bytes('one'), new Uint8Array(0), numbered(2, 5_000), bytes('three')]

  test('arrives as one message', async () => {
    using client = await opened(1)
    calls[0]!.write(PARTS)
    calls[0]!.write([])
    await client.pingRoundTrip()
    expect(join(...payloads(client, 1))).toEqual(
      join(message(join(...PARTS)), message(new Uint8Array(0))),
    )
  })

  test('produces the same bytes regardless of frame boundaries', () => {
    const parts = fc.array(fc.uint8Array({ maxLength: 8 }), { maxLength: 4 })
    const sizes = fc.array(fc.integer({ min: 1, max: 20 }), { minLength: 1 })
    fc.assert(
      fc.property(fc.array(parts, { minLength: 1, maxLength: 6 }), sizes, (messages, takes) => {
        const queue = new SendQueue()
        const whole = join(...messages.map((each) => message(join(...each))))
        const ends: number[] = []
        let sent = 0
        for (const [at, each] of messages.entries()) {
          const made = each.length === 1 ? each[0]! : each
          queue.push(at % 2 === 0 ? made : long(each), () => (sent += 1))
          ends.push(join(...messages.slice(0, at + 1).map((one) => message(join(...one)))).length)
        }
        const sunk: number[] = []
        const sink = {
          byte: (value: number) => void sunk.push(value),
          uint32: (value: number) => void sunk.push(...uint32(value)),
          bytes: (piece: Uint8Array) => void sunk.push(...piece),
        }
        for (let turn = 0; queue.bytes > 0; turn += 1) {
          const size = Math.min(queue.bytes, takes[turn % takes.length]!)
          expect(queue.prepare(size)).toBeUndefined()
          for (const tell of queue.take(size, sink)) tell()
          expect(queue.bytes).toBe(whole.length - sunk.length)
          expect(sent).toBe(ends.filter((end) => end <= sunk.length).length)
        }
        expect(Uint8Array.from(sunk)).toEqual(whole)
      }),
    )
  })
})
