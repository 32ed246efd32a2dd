import { once } from 'node:events'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { certify } from '@coracle/tooling-test-support/certificates'
import { until } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import type { StartNode } from './nodes.ts'

const identity = certify('b', '127.0.0.1')
const tls = { ...identity, ca: identity.cert }
const EAGER = { minReconnectMs: 1, maxReconnectMs: 1 }

/** Starts a proxy with no backend, and returns its address. */
async function startProxy(onSocket: (socket: Socket) => void): Promise<string> {
  const server = createServer(onSocket).listen(0, '127.0.0.1')
  onTestFinished(() => void server.close())
  await once(server, 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

/** `tlsHangUp` is the method with which the proxy closes a TLS connection. */
export function testProxies(startNode: StartNode, tlsHangUp: 'destroy' | 'end'): void {
  test.each([
    ['destroy', {}],
    ['resetAndDestroy', {}],
    [tlsHangUp, { tls }],
  ] as const)(
    'reports a peer as down if its proxy keeps closing connections (%s, %#)',
    async (hangUp, options) => {
      const a = await startNode('a', { ...EAGER, ...options })
      const address = await startProxy((socket) => {
        socket.on('error', () => {}).resume()
        socket[hangUp]()
      })
      a.transport.setPeers([{ id: 'b', address }])
      await until(() => a.down.length > 0)
      expect(a.down).toContain('b')
    },
  )

  test('does not report a peer as down if it disconnects after the TLS handshake', async () => {
    let calls = 0
    const checkCaller = (): Promise<boolean> =>
      Promise.reject(new Error(`call ${++calls} is unwanted`))
    const b = await startNode('b', { tls: { ...tls, checkCaller } })
    const a = await startNode('a', { ...EAGER, tls })
    a.transport.setPeers([{ id: 'b', address: b.address }])
    await until(() => calls > 5)
    expect(a.down).toEqual([])
  })

  test('detects a peer restart from its handshake while its proxy is unresponsive', async () => {
    const a = await startNode('a')
    const silent = await startProxy((socket) => socket.on('error', () => {}).resume())
    a.transport.setPeers([{ id: 'b', address: silent }])
    const visit = async (): Promise<void> => {
      const b = await startNode('b')
      b.transport.setPeers([{ id: 'a', address: a.address }])
      await until(() => b.events.some(({ type }) => type === 'peer-connected'))
      await b.transport[Symbol.asyncDispose]()
    }
    await visit()
    expect(a.down).toEqual([])
    // Retry, because a restart is only detected after the previous connection has closed.
    while (a.down.length === 0) await visit()
    expect(a.down).toEqual(['b'])
  })

  test.for([{}, { tls }])(
    'closes each attempt that a frozen peer ignores (%#)',
    async (options) => {
      const sockets: Socket[] = []
      const address = await startProxy((socket) =>
        sockets.push(socket.on('error', () => {}).resume()),
      )
      const a = await startNode('a', { ...EAGER, ...options, handshakeTimeoutMs: 50 })
      a.transport.setPeers([{ id: 'b', address }])
      await until(() => sockets.length > 2 && sockets[0]!.closed)
      await a.transport[Symbol.asyncDispose]()
      await until(() => sockets.every(({ closed }) => closed))
      expect(a.down).toEqual([])
    },
  )
}
