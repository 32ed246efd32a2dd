/** Tests the network transport against an HTTP/2 server with injected faults. */
import { once } from 'node:events'
import { constants, createServer, type ServerHttp2Stream } from 'node:http2'
import type { AddressInfo, Socket } from 'node:net'
import { codecOf, toSafeInteger } from '@coracle/etcd-protocol'
import { expect, onTestFinished, test } from 'vitest'
import { Code, etcdClient } from '../src/index.ts'
import { Deframer, framed } from '../src/network/framing.ts'
import { Liveness } from '../src/network/liveness.ts'
import { splitWatchResponse } from '../src/network/watch-fragments.ts'

type Behavior = (stream: ServerHttp2Stream) => void

const GRPC = { ':status': 200, 'content-type': 'application/grpc' }
const EMPTY = framed(new Uint8Array())

const respond =
  (body: Uint8Array): Behavior =>
  (stream) => {
    stream.respond(GRPC, { waitForTrailers: true })
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' })).end(body)
  }
const only =
  (headers: object): Behavior =>
  (stream) =>
    stream.respond({ ...headers }, { endStream: true })

/** Starts a server that applies `second` to the second request, and sends the first request. */
async function clientOf(second: Behavior) {
  const seen = { requests: 0 }
  const server = createServer().on('stream', (stream: ServerHttp2Stream) => {
    const behave = ++seen.requests === 2 ? second : respond(EMPTY)
    stream
      .on('error', () => {})
      .on('end', () => behave(stream))
      .resume()
  })
  const sockets: Socket[] = []
  server.on('connection', (socket: Socket) => sockets.push(socket))
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const etcd = etcdClient({ endpoints: `127.0.0.1:${(server.address() as AddressInfo).port}` })
  onTestFinished(async () => {
    await etcd.close()
    // Node's server stops reading after GOAWAY, so it does not detect the client's disconnect.
    for (const socket of sockets) socket.destroy()
    await new Promise((closed) => server.close(closed))
  })
  await etcd.get('k')
  return { etcd, seen }
}

test.each<[string, Behavior]>([
  ['REFUSED_STREAM', (stream) => stream.close(constants.NGHTTP2_REFUSED_STREAM)],
  ['a GOAWAY below its stream', ({ session }) => session?.goaway(constants.NGHTTP2_NO_ERROR, 1)],
  [
    'a GOAWAY with an error below its stream',
    ({ session }) => session?.goaway(constants.NGHTTP2_ENHANCE_YOUR_CALM, 1),
  ],
  [
    'an escaped "no leader"',
    only({ ...GRPC, 'grpc-status': '14', 'grpc-message': 'etcdserver:%20no leader' }),
  ],
])('retries a write after %s', async (_, behavior) => {
  const { etcd, seen } = await clientOf(behavior)
  await etcd.put('k', '')
  expect(seen.requests).toBe(3)
})

test.each<[string, number, Behavior]>([
  ['a reset', Code.UNAVAILABLE, (stream) => stream.close(constants.NGHTTP2_INTERNAL_ERROR)],
  ['a reset without an error', Code.UNAVAILABLE, (stream) => stream.close()],
  ['the end of the session', Code.UNAVAILABLE, ({ session }) => session?.destroy()],
  [
    'a GOAWAY that includes it and says "refused"',
    Code.UNAVAILABLE,
    ({ session }) => session?.goaway(constants.NGHTTP2_REFUSED_STREAM, 3),
  ],
  ['a bad gateway', Code.UNAVAILABLE, only({ ':status': 502 })],
  ['a web page', Code.UNKNOWN, only({ ':status': 200, 'content-type': 'text/html' })],
  ['half a message', Code.UNAVAILABLE, respond(EMPTY.subarray(0, 3))],
  ['no message', Code.UNAVAILABLE, respond(new Uint8Array())],
  ['a malformed message', Code.INTERNAL, respond(framed(Uint8Array.of(0x0a, 9)))],
])('reports an unknown write outcome and recovers after %s', async (_, code, behavior) => {
  const { etcd, seen } = await clientOf(behavior)
  await expect(etcd.put('k', '')).rejects.toMatchObject({ code, outcome: 'unknown' })
  await etcd.get('k')
  expect(seen.requests).toBe(3)
})

test('throws instead of yielding a mismatched snapshot digest', async () => {
  const { etcd } = await clientOf(
    respond(framed(codecOf('etcdserverpb.SnapshotResponse').encode({ blob: new Uint8Array(64) }))),
  )
  const chunks = etcd.snapshot({ serializable: true })[Symbol.asyncIterator]()
  expect((await chunks.next()).value).toHaveLength(32)
  await expect(chunks.next()).rejects.toMatchObject({ code: Code.DATA_LOSS })
})

test('lists every endpoint and its failure in the connection error', async () => {
  const endpoints = ['a', 'b'].map((name) => `unix://missing-${name}.sock`)
  await using etcd = etcdClient({ endpoints, waitForReady: false })
  await expect(etcd.put('k', '')).rejects.toMatchObject({
    outcome: 'not-applied',
    message: expect.stringMatching(/missing-a.*ENOENT.*missing-b.*ENOENT/),
  })
})

test('sends one early PING per response, and treats a PING timeout as a dead connection', () => {
  const liveness = new Liveness({ keepaliveIntervalMs: 10_000, keepaliveTimeoutMs: 3_000 })
  const nextStep = (bytesRead: number, isCallWaiting: boolean): string => {
    for (let ms = 0; ; ms += liveness.tickMs) {
      const step = liveness.tick(bytesRead, isCallWaiting)
      if (step !== 'wait') return `${step} ${ms}`
    }
  }
  expect([nextStep(1, false), nextStep(2, true), nextStep(3, true)]).toEqual([
    'ping 10000',
    'ping 500',
    'ping 10000',
  ])
  liveness.responded()
  expect([nextStep(4, true), nextStep(4, true)]).toEqual(['ping 500', 'dead 2500'])
})

function deframe(messages: readonly Uint8Array[], chunkBytes: number): Uint8Array[] {
  const bytes = Buffer.concat(messages.map((message) => framed(message)))
  const deframer = new Deframer(splitWatchResponse)
  const found: Uint8Array[] = []
  for (let at = 0; at < bytes.length; at += chunkBytes)
    found.push(...deframer.push(bytes.subarray(at, at + chunkBytes)))
  expect(deframer.isInsideMessage).toBe(false)
  return found
}

test('reassembles messages from chunks of any size', () => {
  const messages = [3, 0, 0, 11, 1, 0].map((length) => new Uint8Array(length).fill(length))
  for (let chunkBytes = 1; chunkBytes < 50; chunkBytes++)
    expect(deframe(messages, chunkBytes)).toEqual(messages)
})

const responses = codecOf('etcdserverpb.WatchResponse')

function backlog(count: number, valueBytes: number): Uint8Array {
  const events = Array.from({ length: count }, (_, i) => ({
    kv: { mod_revision: i, value: new Uint8Array(valueBytes) },
  }))
  return responses.encode({ header: { revision: 7 }, watch_id: -1, events })
}

function expectFragments(messages: readonly Uint8Array[], count: number): void {
  const all = messages.map((message) => responses.decode(message))
  expect(
    all.map(({ header, fragment, events }) => [
      toSafeInteger(header?.revision),
      fragment,
      events.length > 0,
    ]),
  ).toEqual(all.map((_, i) => [7, i < all.length - 1, true]))
  expect(
    all.flatMap(({ events }) => events.map(({ kv }) => toSafeInteger(kv?.mod_revision))),
  ).toEqual([...Array(count).keys()])
}

test('splits a watch response truncated at any offset', () => {
  const bytes = backlog(3, 130)
  for (let cut = 0; cut < bytes.length; cut++) {
    const parts = splitWatchResponse(bytes.subarray(0, cut))
    if (parts === null) expect(cut).toBeLessThan(bytes.length / 2)
    else expectFragments([parts.whole, Buffer.concat([parts.rest, bytes.subarray(cut)])], 3)
  }
})

test.each([
  [5, 1_500_000],
  [5_000, 1_000],
])('fragments a response containing %i values of %i bytes', (count, valueBytes) => {
  const messages = deframe([backlog(count, valueBytes)], 16_384)
  expect(messages.length).toBeGreaterThan(3)
  expectFragments(messages, count)
})
