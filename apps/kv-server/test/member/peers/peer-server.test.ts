/** Tests request limits and access control on the peer port. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer } from 'node:net'
import { encodeCommand } from '@coracle/kv-state-machine'
import { bootstrapMembership } from '@coracle/raft-core'
import { until } from '@coracle/tooling-test-support'
import { describe, expect, onTestFinished, test } from 'vitest'
import { type PeerServer, peerServer } from '../../../src/member/peers/peer-server.ts'
import { CLUSTER_HEADER, STATE_PATH } from '../../../src/member/peers/protocol.ts'
import type { PeerRouteContext } from '../../../src/member/peers/routes.ts'

async function listen(peers: PeerServer): Promise<number> {
  const server = createServer((socket) => peers.accept(socket)).listen(0, '127.0.0.1')
  onTestFinished(() => {
    peers[Symbol.dispose]()
    server.close()
  })
  await once(server, 'listening')
  return (server.address() as AddressInfo).port
}

test.each([
  ['header', 'POST /forward/x HTTP/1.1\r\nContent-Le'],
  ['body', 'POST /hash HTTP/1.1\r\nHost: a\r\nContent-Length: 5\r\n\r\n1'],
])('times out a request with an incomplete %s', async (_half, request) => {
  const limits = { headersTimeout: 50, requestTimeout: 60, connectionsCheckingInterval: 10 }
  const socket = connect(await listen(peerServer(limits)), '127.0.0.1')
  socket.on('error', () => {})
  socket.write(request)
  let answer = ''
  socket.on('data', (bytes: Buffer) => (answer += bytes.toString()))
  // Wait for `close` and ignore errors. The server resets the connection if it times out before
  // reading the request.
  await new Promise((resolve) => socket.once('close', resolve))
  expect(answer).toMatch(/^HTTP\/1.1 (408|503)/)
})

test('limits the number of concurrent hash requests', async () => {
  const running: { readonly cancelled: boolean }[] = []
  const hashKv = (_revision: number, call: { readonly cancelled: boolean }) =>
    new Promise(() => running.push(call))
  const stateMachine = { cooperative: () => ({ hashKv }) }
  const peers = peerServer()
  peers.serve({ clusterId: 'c', stateMachine } as unknown as PeerRouteContext)
  const url = `http://127.0.0.1:${await listen(peers)}/hashkv`
  const gone = new AbortController()
  const options = { method: 'POST', headers: { [CLUSTER_HEADER]: 'c' }, body: '1' }
  const asked = Array.from({ length: 9 }, () => fetch(url, { ...options, signal: gone.signal }))
  expect((await Promise.race(asked)).status).toBe(429)
  expect(running.map(({ cancelled }) => cancelled)).toEqual(Array(8).fill(false))
  gone.abort()
  await until(() => running.every(({ cancelled }) => cancelled))
})

describe('an anonymous state download', () => {
  const membership = bootstrapMembership([{ id: 'a', address: '' }])
  const meta = { position: { index: 5, term: 1 }, membership, membershipIndex: 1 }
  const snapshot = { meta, bytes: 0, chunks: [] }

  /** Resolves with the status of the response. */
  async function download(node: object, auth: object): Promise<number> {
    const peers = peerServer()
    peers.serve({
      clusterId: 'c',
      stateMachine: { auth },
      node: {
        status: () => ({ appliedIndex: 5, durableIndex: 5 }),
        read: async () => 5,
        snapshot: async () => {},
        ...node,
      },
      durable: { readSnapshot: async () => snapshot },
    } as unknown as PeerRouteContext)
    const url = `http://127.0.0.1:${await listen(peers)}${STATE_PATH}`
    return (await fetch(url, { method: 'POST', headers: { [CLUSTER_HEADER]: 'c' } })).status
  }

  test('succeeds while authentication is disabled', async () => {
    expect(await download({}, { enabled: false })).toBe(200)
  })

  test.each([
    [1, 0],
    [2, 1],
  ])('takes a snapshot only after bootstrap (applied index %i)', async (appliedIndex, expected) => {
    let taken = 0
    const status = () => ({ appliedIndex, durableIndex: appliedIndex })
    await download({ status, snapshot: async () => (taken += 1) }, { enabled: false })
    expect(taken).toBe(expected)
  })

  test.each([
    ['enables authentication', false, { type: 'enable' }],
    ['changes a password', true, { type: 'user-change-password', user: 'root', passwordHash: 'h' }],
  ] as const)('is unavailable if an unapplied log entry %s', async (_, enabled, request) => {
    const status = () => ({ appliedIndex: 5, durableIndex: 6 })
    const readLog = async () => [
      { type: 'command', data: encodeCommand({ type: 'auth', request }) },
    ]
    expect(await download({ status, readLog }, { enabled })).toBe(503)
  })

  test.each(['read', 'snapshot'])(
    'is denied if authentication is enabled while it waits for node.%s',
    async (method) => {
      const auth = { enabled: false }
      expect(await download({ [method]: async () => (auth.enabled = true) }, auth)).toBe(401)
    },
  )
})

test('the peer port rejects browser requests without revealing the cluster ID', async () => {
  const peers = peerServer()
  peers.serve({ clusterId: 'c' } as PeerRouteContext)
  const response = await fetch(`http://127.0.0.1:${await listen(peers)}${STATE_PATH}`, {
    method: 'POST',
    headers: { [CLUSTER_HEADER]: 'c', origin: 'http://page.example' },
  })
  expect(response.status).toBe(403)
  expect(response.headers.has(CLUSTER_HEADER)).toBe(false)
})
