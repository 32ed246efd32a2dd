import { encodeMessage } from '@coracle/raft-core/codec'
import { refusals, expectReachable } from '@coracle/test-transport'
import { until } from '@coracle/tooling-test-support'
import * as fc from 'fast-check'
import { createServer as createHttpServer } from 'node:http'
import { createServer, type Socket } from 'node:net'
import { captureWarnings } from '@coracle/tooling-test-support/warnings'
import { describe, expect, onTestFinished, test } from 'vitest'
import { KEEPALIVE, MAGIC } from '../src/frame.ts'
import { encodeWelcome } from '../src/handshake.ts'
import { CHUNK, encodeEnd, encodeStart } from '../src/snapshot-frames.ts'
import { call, framed, hello, startNode } from './nodes.ts'

const text = (words: string): Uint8Array => new TextEncoder().encode(words)

describe('inbound connection validation', () => {
  test.each([
    [
      'a browser',
      text('GET / HTTP/1.1\r\nHost: b\r\n\r\n'),
      'the client uses HTTP, not the peer protocol',
    ],
    [
      'a gRPC client',
      text('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
      'the client uses HTTP/2, not the peer protocol',
    ],
    ['a TLS client', new Uint8Array([0x16, 3, 1, 0, 5, 1, 0, 0, 1, 3]), 'the client uses TLS'],
    ['noise', new Uint8Array([0, 1, 2, 3]), 'not the peer protocol of Coracle'],
    [
      'a node from another cluster',
      hello({ cluster: 'other' }),
      'node x belongs to other, but node b to test',
    ],
    ['a node that dialled the wrong peer', hello({ to: 'c' }), 'wants to reach c, this is b'],
    ['a node with the same id', hello({ from: 'b' }), 'the peer claims to be b'],
    [
      'a node with an unsupported version',
      hello({ minVersion: 2, maxVersion: 3 }),
      'the peer supports 2 to 3',
    ],
    [
      'a node with an unknown purpose',
      new Uint8Array([...MAGIC, ...framed(new Uint8Array([1, 1, 9]))]),
      'unknown purpose',
    ],
    [
      'a truncated handshake',
      new Uint8Array([...MAGIC, ...framed(new Uint8Array([1]))]),
      'truncated',
    ],
    [
      'a handshake above the size limit',
      new Uint8Array([...MAGIC, 0xff, 0xff, 0xff, 0x7f, 0, 0, 0, 0]),
      'exceeds the limit',
    ],
  ])('rejects %s and keeps serving other peers', async (_who, bytes, why) => {
    const node = await startNode('b')
    const { socket, closed } = call(node.port)
    socket.write(bytes)
    await until(() => refusals(node).length > 0)
    expect(refusals(node)).toEqual([expect.stringContaining(why)])
    socket.end(framed(encodeMessage({ type: 'timeout-now', from: 'x', to: 'b', term: 1 })))
    socket.resume()
    await closed
    expect(node.received).toEqual([])
    await expectReachable(node, startNode)
  })

  test('closes a connection that sends no data within the handshake timeout', async () => {
    const node = await startNode('b', { handshakeTimeoutMs: 50 })
    await call(node.port).closed
    expect(refusals(node)).toEqual(['handshake timeout'])
    await expectReachable(node, startNode)
  })

  test('HTTP/1 connections are passed to onHttp with no data consumed', async () => {
    const server = createHttpServer((request, response) => response.end(`you want ${request.url}`))
    onTestFinished(() => void server.close())
    const node = await startNode('b', { onHttp: (socket) => server.emit('connection', socket) })
    const answer = await fetch(`http://127.0.0.1:${node.port}/members`)
    expect(await answer.text()).toBe('you want /members')
    expect(refusals(node)).toEqual([])
    const { socket, closed } = call(node.port)
    socket.write(text('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'))
    await until(() => refusals(node).length > 0)
    expect(refusals(node)).toEqual([
      expect.stringContaining('the client uses HTTP/2, not the peer protocol'),
    ])
    socket.end()
    socket.resume()
    await closed
    await expectReachable(node, startNode)
  })

  test('enforces the handshake timeout when onHttp is set', async () => {
    const node = await startNode('b', { handshakeTimeoutMs: 50, onHttp: () => {} })
    await call(node.port).closed
    expect(refusals(node)).toEqual(['handshake timeout'])
    await expectReachable(node, startNode)
  })

  test('enforces maxConnections', async () => {
    const node = await startNode('b', { maxConnections: 1 })
    const peer = await startNode('a')
    peer.transport.setPeers([{ id: 'b', address: node.address }])
    await until(() => peer.events.length > 0)
    await call(node.port).closed
    expect(refusals(node)).toEqual([expect.stringContaining('limit of 1 connections')])
  })

  test('evicts idle and half-open connections to admit a peer at the connection limit', async () => {
    const taken: Socket[] = []
    const node = await startNode('b', { maxConnections: 4, onHttp: (socket) => taken.push(socket) })
    const silent = [call(node.port), call(node.port)]
    const half = [call(node.port), call(node.port)]
    for (const { socket } of half) socket.write(text('POST /forward HTTP/1.1\r\nContent-Le'))
    await until(() => taken.length === 2)
    await expectReachable(node, startNode)
    await silent[0]?.closed
    expect(refusals(node)).toEqual([expect.stringContaining('not completed its handshake')])
    expect(half.some(({ socket }) => socket.destroyed)).toBe(false)
  })

  test('sends the rejection reason to the connecting node', async () => {
    const a = await startNode('a')
    const b = await startNode('b')
    a.transport.setPeers([{ id: 'c', address: b.address }])
    await until(() => a.events.length > 0)
    expect(a.events).toEqual([
      {
        type: 'peer-unreachable',
        peer: 'c',
        address: b.address,
        why: 'refused: wrong node: the peer wants to reach c, this is b',
      },
    ])
  })
})

describe('handshake reply validation', () => {
  test.each([
    ['another node', { id: 'c', cluster: 'test', version: 1 }, 'the peer is c, not b'],
    ['another cluster', { id: 'b', cluster: 'other', version: 1 }, 'the peer belongs to other'],
    ['another version', { id: 'b', cluster: 'test', version: 9 }, 'unsupported protocol version 9'],
  ])('rejects a reply from %s', async (_who, answer, why) => {
    const address = await serve((socket) => {
      socket.write(MAGIC)
      socket.write(encodeWelcome({ ...answer, refused: null }))
    })
    const a = await startNode('a')
    a.transport.setPeers([{ id: 'b', address }])
    await until(() => a.events.length > 0)
    expect(a.events[0]).toMatchObject({
      type: 'peer-unreachable',
      why: expect.stringContaining(why),
    })
  })

  test('closes the control connection if the bulk connection fails', async () => {
    const sockets: Socket[] = []
    const welcome = { id: 'b', cluster: 'test', version: 1, refused: null, offersBulk: true }
    const address = await serve((socket) => {
      if (sockets.push(socket) > 1) return void socket.destroy()
      socket.resume()
      socket.write(MAGIC)
      socket.write(encodeWelcome(welcome))
    })
    const a = await startNode('a', { keepaliveMs: 3_600_000 })
    a.transport.setPeers([{ id: 'b', address }])
    await until(() => sockets[0]?.destroyed === true)
    expect(a.events[0]).toMatchObject({ why: expect.stringContaining('the bulk connection') })
  })

  test('rejects a reply from an HTTP server', async () => {
    const address = await serve((socket) => socket.write('HTTP/1.1 400 Bad Request\r\n\r\n'))
    const a = await startNode('a')
    a.transport.setPeers([{ id: 'b', address }])
    await until(() => a.events.length > 0)
    expect(a.events[0]).toMatchObject({
      type: 'peer-unreachable',
      why: 'the address belongs to an HTTP server',
    })
  })

  test.each(['nonsense', 'http://b', 'https://127.0.0.1:1'])(
    'reports a peer with the unusable address %s as unreachable',
    async (address) => {
      using warnings = captureWarnings(/cannot connect to node b/)
      const a = await startNode('a')
      a.transport.setPeers([{ id: 'b', address }])
      await until(() => a.unreachable.length === 0 && a.events.length > 0)
      expect(a.events[0]).toMatchObject({ type: 'peer-unreachable', address })
      expect(warnings.messages).toEqual([expect.stringContaining(address)])
    },
  )
})

describe('malformed input', () => {
  const garbage = fc.array(fc.uint8Array({ maxLength: 400, size: 'max' }), {
    minLength: 1,
    maxLength: 5,
  })
  /** Random bytes can also look like a message from an outdated peer. */
  const REJECTED = /^node b (keeps rejecting connections|rejects the messages from)/
  const KEEPS_REJECTING: unknown = expect.stringContaining('keeps rejecting connections')
  /** macOS queues at most 128 connections that have not been accepted yet. */
  const CALLERS = 100
  const samples = (): Uint8Array[][] => fc.sample(garbage, CALLERS)

  test('closes connections that send random bytes before the handshake, without throwing', async () => {
    using warnings = captureWarnings(REJECTED)
    const node = await startNode('b', { handshakeTimeoutMs: 200 })
    const callers = samples().map((pieces) => {
      const caller = call(node.port)
      for (const piece of pieces) caller.socket.write(piece)
      return caller.closed
    })
    await Promise.all(callers)
    expect(warnings.messages).toContainEqual(KEEPS_REJECTING)
    expect(refusals(node)).toHaveLength(CALLERS)
    await expectReachable(node, startNode)
  })

  test.each(['messages', 'snapshot'] as const)(
    'closes a %s connection that sends invalid payloads after the handshake',
    async (purpose) => {
      using warnings = captureWarnings(REJECTED)
      const node = await startNode('b')
      const callers = samples().map((pieces, at) => {
        const caller = call(node.port)
        caller.socket.resume()
        caller.socket.write(hello({ from: `x${at}`, purpose }))
        // The final payload is always invalid, even if the random payloads are not.
        for (const piece of [...pieces, new Uint8Array([99])]) caller.socket.write(framed(piece))
        return caller.closed
      })
      await Promise.all(callers)
      expect(warnings.messages).toContainEqual(KEEPS_REJECTING)
      await expectReachable(node, startNode)
    },
  )

  test('closes a connection that sends unframed data after the handshake', async () => {
    using warnings = captureWarnings(REJECTED)
    const node = await startNode('b')
    const callers = samples().map((pieces, at) => {
      const caller = call(node.port)
      caller.socket.resume()
      caller.socket.write(hello({ from: `x${at}` }))
      for (const piece of pieces) caller.socket.write(piece)
      caller.socket.end(new Uint8Array(64).fill(0xff))
      return caller.closed
    })
    await Promise.all(callers)
    expect(warnings.messages).toContainEqual(KEEPS_REJECTING)
    await expectReachable(node, startNode)
  })

  test.each([
    ['an invalid message', Uint8Array.of(12, 200), 'a message has an unknown type'],
    [
      'a message above maxMessageBytes',
      new Uint8Array(1_001),
      'a frame of 1001 bytes exceeds the limit of 1000',
    ],
  ])('traces %s and closes the connection', async (_what, payload, why) => {
    const node = await startNode('b', { maxMessageBytes: 1_000 })
    const { socket, closed } = call(node.port)
    socket.resume()
    socket.write(hello())
    socket.write(framed(payload))
    await closed
    expect(refusals(node)).toEqual([why])
  })
})

describe('a connection', () => {
  test("is closed by the client's keepalive timeout if the server is unresponsive", async () => {
    const address = await serve((socket) => {
      socket.resume()
      socket.write(MAGIC)
      socket.write(encodeWelcome({ id: 'b', cluster: 'test', version: 1, refused: null }))
    })
    const a = await startNode('a', { keepaliveMs: 20 })
    a.transport.setPeers([{ id: 'b', address }])
    await until(() => a.events.some(({ type }) => type === 'peer-unreachable'))
    // The node reconnects immediately, so more events may follow.
    const types = a.events.slice(0, 2).map(({ type }) => type)
    expect(types).toEqual(['peer-connected', 'peer-unreachable'])
    expect(a.events[1]).toMatchObject({ why: 'keepalive timeout: no data from the peer' })
    await until(() => a.unreachable.includes('b'))
  })

  test("is closed by the server's keepalive timeout if the client is unresponsive", async () => {
    const node = await startNode('b', { keepaliveMs: 20 })
    const { socket, closed } = call(node.port)
    socket.resume()
    socket.write(hello())
    await closed
  })

  test('is kept open by keepalives while idle', async () => {
    const a = await startNode('a', { keepaliveMs: 10 })
    const b = await startNode('b', { keepaliveMs: 10 })
    a.transport.setPeers([{ id: 'b', address: b.address }])
    await until(() => a.events.length > 0)
    // Use a second connection to count keepalive intervals. It responds, so it is not timed out.
    const { socket } = call(b.port)
    let beats = 0
    socket.setNoDelay().on('data', () => {
      beats += 1
      socket.write(KEEPALIVE)
    })
    socket.write(hello())
    await until(() => beats > 8)
    expect(a.events.map(({ type }) => type)).toEqual(['peer-connected'])
  })

  test('replaces the previous connection from the same peer', async () => {
    const node = await startNode('b')
    const first = call(node.port)
    first.socket.resume()
    first.socket.write(hello())
    await new Promise((resolve) => first.socket.once('data', resolve))
    const second = call(node.port)
    second.socket.write(hello())
    await first.closed
    expect(refusals(node)).toEqual([])
  })
})

test.each([
  [
    'is shorter than its end frame states',
    [encodeEnd(9)],
    'incomplete snapshot: received 2 of 9 bytes',
  ],
  [
    'continues after its end frame',
    [encodeEnd(2), framed(Uint8Array.of(CHUNK, 7))],
    'data after the end frame of a snapshot',
  ],
])('rejects a snapshot that %s', async (_, lastFrames, why) => {
  const meta = {
    position: { term: 1, index: 1 },
    membership: { voters: [], outgoing: [], learners: [], peers: [], removed: [] },
    membershipIndex: 1,
  }
  const message = { type: 'install-snapshot', from: 'x', to: 'b', term: 1, meta } as const
  const node = await startNode('b')
  const { socket, closed } = call(node.port)
  socket.resume()
  socket.write(hello({ purpose: 'snapshot' }))
  socket.write(framed(encodeMessage(message)))
  socket.write(encodeStart(0))
  socket.write(framed(Uint8Array.of(CHUNK, 7, 7)))
  socket.end(Buffer.concat(lastFrames))
  await closed
  expect(refusals(node)).toEqual([why])
})

describe('the send queue for a peer that does not read', () => {
  test('holds no more than maxQueuedBytes', async () => {
    const peer: { socket: Socket | null } = { socket: null }
    const address = await serve((socket) => {
      peer.socket = socket
      socket.write(MAGIC)
      socket.write(encodeWelcome({ id: 'b', cluster: 'test', version: 1, refused: null }))
    })
    const maxQueuedBytes = 4 << 20
    const a = await startNode('a', { maxQueuedBytes })
    a.transport.setPeers([{ id: 'b', address }])
    await until(() => a.events.some(({ type }) => type === 'peer-connected'))
    const commands = [new Uint8Array(256 << 10)]
    const before = process.memoryUsage().arrayBuffers
    // Send over several event-loop iterations, so that the kernel buffers fill up.
    for (let turn = 0; turn < 100; turn++) {
      for (let id = 0; id < 10; id++)
        a.transport.send({ type: 'propose', from: 'a', to: 'b', term: 1, id, commands })
      await new Promise(setImmediate)
    }
    const grown = process.memoryUsage().arrayBuffers - before
    expect(a.unreachable).toContain('b')
    // 250 MiB were sent. The limit is generous to allow for memory that is not yet garbage
    // collected.
    expect(grown).toBeLessThan(100 << 20)
    let arrived = 0
    peer.socket?.on('data', (chunk) => (arrived += chunk.length)).resume()
    let last = -1
    await until(() => {
      const still = arrived === last && arrived > maxQueuedBytes
      last = arrived
      return still
    })
    // The margin allows for kernel socket buffers on both sides.
    expect(arrived).toBeLessThan(maxQueuedBytes + (32 << 20))
  })
})

/** Starts a mock TCP server, and returns its address. */
async function serve(answer: (socket: Socket) => void): Promise<string> {
  const sockets = new Set<Socket>()
  const server = createServer((socket) => {
    sockets.add(socket)
    socket.on('error', () => {})
    socket.once('data', () => {
      socket.pause()
      answer(socket)
    })
  })
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  const address = server.address()
  if (address === null || typeof address === 'string') throw new Error('no port')
  return `127.0.0.1:${address.port}`
}
