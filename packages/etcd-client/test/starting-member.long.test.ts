/** Endpoint selection when a member accepts connections but withholds its SETTINGS frame. */
import { once } from 'node:events'
import { createServer as createHttp2Server } from 'node:http2'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { etcdClient } from '../src/index.ts'
import { framed } from '../src/network/framing.ts'

const DIAL_DELAY_MS = 250
const PREFACE_BYTES = 24
const HEADERS = 1

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
  return () => void vi.useRealTimers()
})

/** A member that is not ready completes the handshake only for sockets passed to `serve`. */
async function startMember({ isReady }: { readonly isReady: boolean }) {
  const paths: unknown[] = []
  const sockets: Socket[] = []
  const http2 = createHttp2Server().on('stream', (stream, headers) => {
    paths.push(headers[':path'])
    stream.on('error', () => {}).resume()
    stream.respond({ 'content-type': 'application/grpc' }, { waitForTrailers: true })
    stream.on('wantTrailers', () => stream.sendTrailers({ 'grpc-status': '0' }))
    stream.end(framed(new Uint8Array()))
  })
  const serve = (socket: Socket): void => void http2.emit('connection', socket)
  const server = createServer((socket) => {
    sockets.push(socket.on('error', () => {}))
    if (isReady) serve(socket)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy()
    server.close()
  })
  const accepted = async (): Promise<Socket> => (await once(server, 'connection'))[0] as Socket
  const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`
  return { endpoint, paths, serve, accepted }
}

const PUT = '/etcdserverpb.KV/Put'

test('dials the next endpoint after 250 ms, and closes the slower connection', async () => {
  const starting = await startMember({ isReady: false })
  const ready = await startMember({ isReady: true })
  await using etcd = etcdClient({ endpoints: [starting.endpoint, ready.endpoint] })
  const put = etcd.put('k', '')
  const closed = once((await starting.accepted()).resume(), 'close')
  vi.advanceTimersByTime(DIAL_DELAY_MS)
  await Promise.all([put, closed])
  expect(ready.paths).toEqual([PUT])
})

test('keeps a slow endpoint that completes its handshake first', async () => {
  const first = await startMember({ isReady: false })
  const second = await startMember({ isReady: false })
  await using etcd = etcdClient({ endpoints: [first.endpoint, second.endpoint] })
  const put = etcd.put('k', '')
  const socket = await first.accepted()
  vi.advanceTimersByTime(DIAL_DELAY_MS)
  const closed = once((await second.accepted()).resume(), 'close')
  first.serve(socket)
  await Promise.all([put, closed])
  expect(first.paths).toEqual([PUT])
})

test('lists the endpoints in order if their concurrent connections all fail', async () => {
  const first = await startMember({ isReady: false })
  const second = await startMember({ isReady: false })
  const endpoints = [first.endpoint, second.endpoint]
  await using etcd = etcdClient({ endpoints, waitForReady: false })
  const put = etcd.put('k', '')
  await first.accepted()
  vi.advanceTimersByTime(DIAL_DELAY_MS)
  await second.accepted()
  vi.advanceTimersByTime(3_000)
  await expect(put).rejects.toThrow(
    `cannot connect to ${endpoints.map((each) => `${each} (no response within 3000 ms)`).join(', ')}`,
  )
})

test('allowStartingMember prompts a starting member only after dialing every endpoint', async () => {
  const first = await startMember({ isReady: false })
  const second = await startMember({ isReady: false })
  const endpoints = [first.endpoint, second.endpoint]
  await using etcd = etcdClient({ endpoints, allowStartingMember: true })
  const put = etcd.put('k', '')
  const received: Buffer[] = []
  const unprompted = (await first.accepted()).on('data', (bytes: Buffer) => received.push(bytes))
  const closed = once(unprompted, 'close')
  vi.advanceTimersByTime(DIAL_DELAY_MS)
  await second.accepted()
  vi.advanceTimersByTime(DIAL_DELAY_MS)
  first.serve(await first.accepted())
  await Promise.all([put, closed])
  expect(first.paths).toEqual(['/grpc.health.v1.Health/Check', PUT])
  expect(frameTypes(Buffer.concat(received))).not.toContain(HEADERS)
})

function frameTypes(bytes: Buffer): number[] {
  const types = []
  for (let at = PREFACE_BYTES; at < bytes.length; at += 9 + bytes.readUIntBE(at, 3))
    types.push(bytes.readUInt8(at + 3))
  return types
}

test.each([
  [0, 'does it require TLS?'],
  [5_000, 'no response before the connection was closed'],
])('a connection that closes after %d ms fails with "%s"', async (openMs, reason) => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(0)
  onTestFinished(() => now.mockRestore())
  const member = await startMember({ isReady: false })
  await using etcd = etcdClient({ endpoints: member.endpoint, waitForReady: false })
  const put = etcd.put('k', '')
  const socket = await member.accepted()
  await once(socket, 'data')
  now.mockReturnValue(openMs)
  socket.end()
  await expect(put).rejects.toThrow(reason)
})
