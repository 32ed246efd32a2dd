/** The JSON gateway over WebSockets, as browsers use it. */
import { connect } from 'node:net'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { startWithAuth } from '../support/guarded.ts'
import { type Harness, startHarness } from '../support/harness.ts'
import { base64, http, post } from '../support/http-client.ts'
import {
  webSocket,
  type WebSocketClient,
  type WebSocketOptions,
} from '../support/web-socket-client.ts'

const NORMAL_CLOSURE = 1_000
const GOING_AWAY = 1_001
const INVALID_TEXT = 1_007
const MESSAGE_TOO_BIG = 1_009

let harness: Harness
beforeAll(async () => {
  harness = await startHarness()
})
afterAll(() => harness[Symbol.asyncDispose]())

const open = (path: string, options?: WebSocketOptions): Promise<WebSocketClient> =>
  webSocket(harness.address, path, options)
const creating = (key: string): string => JSON.stringify({ create_request: { key: base64(key) } })
/**
 * Splits a JSON request in two after the first colon. The server joins WebSocket messages with a
 * line break, so the split must not fall inside a string.
 */
const halves = (text: string): [string, string] => {
  const at = text.indexOf(':') + 1
  return [text.slice(0, at), text.slice(at)]
}
const put = (key: string, value = ''): Promise<unknown> =>
  post(harness.address, '/v3/kv/put', { key: base64(key), value: base64(value) })

describe('a stream', () => {
  test('accepts watch requests and sends each event as a message', async () => {
    using socket = await open('/v3/watch')
    socket.send(creating('w'))
    expect(await socket.next()).toMatchObject({ result: { created: true } })
    await put('w', '1')
    expect(await socket.next()).toMatchObject({
      result: { events: [{ kv: { key: base64('w'), value: base64('1') } }] },
    })
    socket.send(creating('x'))
    expect(await socket.next()).toMatchObject({ result: { created: true, watch_id: '1' } })
    socket.send('{"cancel_request":{"watch_id":1}}')
    expect(await socket.next()).toMatchObject({ result: { canceled: true, watch_id: '1' } })
  })

  test('responds to keep-alives in order', async () => {
    const { json } = await post(harness.address, '/v3/lease/grant', { TTL: 30 })
    using socket = await open('/v3/lease/keepalive')
    for (const [ID, more] of [
      [json['ID'], { TTL: '30' }],
      ['99', {}],
    ] as const) {
      socket.send(JSON.stringify({ ID }))
      expect(await socket.next()).toEqual({ result: { header: expect.anything(), ID, ...more } })
    }
  })

  test('requests do not have to align with WebSocket messages', async () => {
    using socket = await open('/v3/watch')
    const [first, rest] = halves(creating('a'))
    socket.send(first)
    socket.send(Buffer.from(`${rest} ${creating('b')}`))
    expect(await socket.next()).toMatchObject({ result: { created: true } })
    expect(await socket.next()).toMatchObject({ result: { created: true, watch_id: '1' } })
  })

  test('the WebSocket closes after the last response of a server stream', async () => {
    using socket = await open('/v3/maintenance/snapshot')
    socket.send('{}')
    expect(await socket.next()).toMatchObject({ result: { blob: expect.any(String) } })
    expect(await socket.closed).toBe(NORMAL_CLOSURE)
  })

  test('closing the WebSocket ends the watch stream', async () => {
    const socket = await open('/v3/watch')
    socket.send(creating('w'))
    await socket.next()
    socket.close()
    await expect.poll(() => harness.stateMachine.watchCounts().streams).toBe(0)
    expect(await socket.closed).toBe(1_005)
  })
})

describe('a unary call', () => {
  test('a unary call returns the same response over a WebSocket as over HTTP', async () => {
    await put('one', '1')
    using socket = await open('/v3/kv/range')
    const request = JSON.stringify({ key: base64('one') })
    socket.send(`${request}${request}`)
    socket.send(request)
    const answer = await http(harness.address, '/v3/kv/range', { body: request })
    expect(await socket.next()).toEqual(JSON.parse(answer.body))
    expect(await socket.closed).toBe(NORMAL_CLOSURE)
    await expect(socket.next()).rejects.toThrow('closed')
  })

  test('supports etcd 3.3 paths', async () => {
    using socket = await open('/v3beta/kv/range')
    socket.send(JSON.stringify({ key: base64('one') }))
    expect(await socket.next()).toMatchObject({ header: expect.anything() })
  })
})

describe('WebSocket errors', () => {
  test.each([
    ['/v3/kv/range', '{}', 3, 'etcdserver: key is not provided'],
    ['/v3/kv/range', 'x', 3, 'invalid JSON'],
    ['/v3/kv/range', '[]', 3, 'RangeRequest must be an object, not an array'],
    ['/v3/watch', 'x', 3, 'invalid JSON'],
    [
      '/v3/watch',
      '{"create_request":7}',
      3,
      'create_request: WatchCreateRequest must be an object, not number',
    ],
    ['/v3/nowhere', '{}', 5, 'Not Found'],
  ])('a request to %s with message %s fails with code %i', async (path, body, code, message) => {
    using socket = await open(path)
    socket.send(body)
    expect(await socket.next()).toMatchObject({ error: message, code, message })
    expect(await socket.closed).toBe(NORMAL_CLOSURE)
  })

  test('an error after the first response uses the streaming error format', async () => {
    using socket = await open('/v3/watch')
    socket.send(creating('w'))
    await socket.next()
    socket.send('x')
    expect(await socket.next()).toMatchObject({ error: { code: 3, grpc_code: 3, http_code: 400 } })
    expect(await socket.closed).toBe(NORMAL_CLOSURE)
  })
})

describe('the client', () => {
  test('authenticates with a header or the Bearer subprotocol', async () => {
    await using guarded = await startWithAuth()
    const { ann } = guarded.tokens
    const asked = async (options?: WebSocketOptions): Promise<unknown> => {
      using socket = await webSocket(guarded.address, '/v3/kv/range', options)
      socket.send(JSON.stringify({ key: base64('k') }))
      return { protocol: socket.protocol, ...(await socket.next()) }
    }
    const answered = { header: expect.anything() }
    expect(await asked({ headers: { authorization: ann } })).toMatchObject(answered)
    expect(await asked({ headers: { authorization: `Bearer ${ann}` } })).toMatchObject(answered)
    expect(await asked({ protocols: ['Bearer', ann] })).toMatchObject({
      ...answered,
      protocol: 'Bearer',
    })
    // Old browsers send the header without a space.
    const headers = { 'sec-websocket-protocol': `Bearer,${ann}` }
    await expect(asked({ headers, protocols: [] })).rejects.toThrow('subprotocol')
    expect(await asked({ protocols: ['Bearer', 'nobody'] })).toMatchObject({
      code: 16,
      message: 'etcdserver: invalid auth token',
    })
    expect(await asked()).toMatchObject({ code: 3, message: 'etcdserver: user name is empty' })
  })

  test('corsOrigins and hostWhitelist restrict WebSocket connections', async () => {
    await using strict = await startHarness({
      corsOrigins: ['https://a.example'],
      hostWhitelist: ['127.0.0.1'],
    })
    const from = (headers: Record<string, string>): Promise<WebSocketClient> =>
      webSocket(strict.address, '/v3/watch', { headers })
    using allowed = await from({ origin: 'https://a.example' })
    allowed.send(creating('w'))
    expect(await allowed.next()).toMatchObject({ result: { created: true } })
    using program = await from({})
    program.send(creating('w'))
    expect(await program.next()).toMatchObject({ result: { created: true } })
    await expect(from({ origin: 'https://b.example', 'accept-language': 'en' })).rejects.toThrow(
      '403',
    )
    await expect(from({ host: 'rebound.example' })).rejects.toThrow('421')
  })
})

describe('per-client memory usage', () => {
  test('a WebSocket request above the size limit is rejected', async () => {
    await using small = await startHarness({ limits: { maxRequestBytes: 1 } })
    const part = ' '.repeat(600_000)
    using whole = await webSocket(small.address, '/v3/watch')
    whole.send(`{"create_request":${part}${part}{}}`)
    expect(await whole.closed).toBe(MESSAGE_TOO_BIG)
    using pieces = await webSocket(small.address, '/v3/watch')
    pieces.send(`{"create_request":${part}`)
    pieces.send(part)
    expect(await pieces.next()).toMatchObject({
      code: 8,
      message: expect.stringContaining('received message larger than max'),
    })
    expect(await pieces.closed).toBe(NORMAL_CLOSURE)
  })

  test('watch events are not buffered without limit if the client stops reading', async () => {
    await using small = await startHarness({ limits: { maxWatchQueueBytes: 10_000 } })
    using socket = await webSocket(small.address, '/v3/watch')
    socket.send(creating('w'))
    await socket.next()
    socket.pause()
    const value = 'A'.repeat(300_000)
    const behind = (): number => small.stateMachine.watchCounts().behind
    // Backpressure begins only when the buffers of the operating system are full.
    for (let i = 0; i < 200 && behind() === 0; i++) await small.server.client.put('w', value)
    expect(behind()).toBe(1)
    socket[Symbol.dispose]()
    await expect.poll(() => small.stateMachine.watchCounts().streams).toBe(0)
  })

  test('invalid UTF-8 closes the WebSocket', async () => {
    using socket = await open('/v3/watch')
    socket.sendAsText(Uint8Array.of(0x7b, 0xff, 0x7d))
    expect(await socket.closed).toBe(INVALID_TEXT)
  })
})

describe('graceful shutdown', () => {
  test('ends streams, lets calls complete, and closes idle WebSockets', async () => {
    const stopping = await startHarness({ shutdownTimeoutMs: 60_000 })
    using watch = await webSocket(stopping.address, '/v3/watch')
    watch.send(creating('w'))
    await watch.next()
    using idle = await webSocket(stopping.address, '/v3/kv/range')
    using running = await webSocket(stopping.address, '/v3/kv/put')
    stopping.node.hold()
    running.send(JSON.stringify({ key: base64('k') }))
    await stopping.node.holding(1)
    const stopped = stopping[Symbol.asyncDispose]()
    expect(await watch.next()).toMatchObject({
      error: { code: 14, message: 'etcdserver: server stopped' },
    })
    expect(await watch.closed).toBe(NORMAL_CLOSURE)
    expect(await idle.closed).toBe(GOING_AWAY)
    stopping.node.release()
    expect(await running.next()).toMatchObject({ header: expect.anything() })
    expect(await running.closed).toBe(NORMAL_CLOSURE)
    await stopped
  })
})

describe('upgrade handling', () => {
  /** Sends a raw HTTP request and returns the raw response. */
  async function answerTo(lines: readonly string[], body = ''): Promise<string> {
    const [host = '', port = ''] = harness.address.split(':')
    const socket = connect(Number(port), host)
    const head = [...lines, 'Host: x', `Content-Length: ${body.length}`]
    socket.write(`${head.join('\r\n')}\r\n\r\n${body}`)
    let answer = ''
    for await (const chunk of socket) {
      answer += String(chunk)
      // Stop reading, because a keep-alive connection stays open.
      if (/\r\n\r\n[^]/.test(answer)) break
    }
    return answer
  }

  test('ignores non-WebSocket Upgrade headers', async () => {
    const offer = ['Connection: Upgrade, HTTP2-Settings', 'Upgrade: h2c', 'HTTP2-Settings: AAMA']
    const body = JSON.stringify({ key: base64('h2c'), value: base64('1') })
    const answer = await answerTo(['POST /v3/kv/put HTTP/1.1', ...offer], body)
    expect(answer).toMatch(/^HTTP\/1.1 200 OK\r\n/)
    expect(answer).toContain('"revision"')
  })

  test('does not upgrade on non-gateway paths or when the gateway is disabled', async () => {
    await expect(open('/version')).rejects.toThrow('200')
    await using bare = await startHarness({ jsonGateway: false })
    await expect(webSocket(bare.address, '/v3/watch')).rejects.toThrow('404')
  })

  test('rejects an invalid handshake as a bad request', async () => {
    const offer = ['GET /v3/watch HTTP/1.1', 'Connection: Upgrade', 'Upgrade: websocket']
    expect(await answerTo(offer)).toMatch(/^HTTP\/1.1 400 Bad Request\r\n/)
  })
})
