/** Tests what the transport assumes about grpc-js, so that an upgrade cannot change it unnoticed. */
import { bootstrapMembership } from '@coracle/raft-core'
import { vacantAddress } from '@coracle/test-transport'
import { until } from '@coracle/tooling-test-support'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { once } from 'node:events'
import { constants, createServer, type ServerHttp2Stream } from 'node:http2'
import type { AddressInfo, Socket } from 'node:net'
import { setImmediate } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { welcomeMetadata } from '../src/handshake.ts'
import { MessageStream } from '../src/message-stream.ts'
import { resolveOptions } from '../src/options.ts'
import { sendSnapshot } from '../src/snapshot-sender.ts'
import { startNode } from './nodes.ts'

const OPTIONS = resolveOptions({ id: 'a', cluster: 'test', listen: { host: '127.0.0.1', port: 0 } })
const GRPC = { ':status': 200, 'content-type': 'application/grpc' }
const WELCOME = { ...GRPC, ...welcomeMetadata('test', 'b', 1, { bulk: false }).toHttp2Headers() }

/** Starts a plain HTTP/2 server, and returns its address. */
async function serve(onStream: (stream: ServerHttp2Stream) => void): Promise<string> {
  const server = createServer().on('stream', (stream) => onStream(stream.on('error', () => {})))
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return `127.0.0.1:${(server.address() as AddressInfo).port}`
}

function offerSnapshot(address: string): Promise<void> {
  const position = { term: 1, index: 1 }
  const meta = { position, membership: bootstrapMembership([]), membershipIndex: 1 }
  return sendSnapshot(OPTIONS, {
    addresses: [address],
    message: { type: 'install-snapshot', from: 'a', to: 'b', term: 1, meta },
    open: () => Promise.reject(new Error('the data was not requested')),
    signal: new AbortController().signal,
  })
}

/** Collects the sockets that this process opens during the test. */
function watchSockets(): readonly Socket[] {
  const sockets: Socket[] = []
  const add = (event: unknown): void => void sockets.push((event as { socket: Socket }).socket)
  subscribe('net.client.socket', add)
  onTestFinished(() => void unsubscribe('net.client.socket', add))
  return sockets
}

test.for<[string, (stream: ServerHttp2Stream) => void]>([
  ['a stream that ends without a status', (stream) => stream.close(constants.NGHTTP2_NO_ERROR)],
  ['a cancelled stream', (stream) => stream.close(constants.NGHTTP2_CANCEL)],
  ['a closed connection', (stream) => stream.session?.destroy()],
])('%s does not acknowledge a snapshot', async ([, end]) => {
  const onData = vi.fn(end)
  const address = await serve((stream) =>
    stream.once('data', () => onData(stream)).respond(WELCOME),
  )
  await expect(offerSnapshot(address)).rejects.toMatchObject({ code: 'UNAVAILABLE' })
  expect(onData).toHaveBeenCalledOnce()
})

test('an OK status from an unidentified server does not acknowledge a snapshot', async () => {
  const ok = { ...GRPC, 'grpc-status': 0 }
  const address = await serve((stream) => stream.respond(ok, { endStream: true }))
  await expect(offerSnapshot(address)).rejects.toMatchObject({ code: 'UNAVAILABLE' })
})

test('a refused call is not retried', async () => {
  const refuse = vi.fn((stream: ServerHttp2Stream) =>
    stream.close(constants.NGHTTP2_REFUSED_STREAM),
  )
  await expect(offerSnapshot(await serve(refuse))).rejects.toThrow('refused')
  expect(refuse).toHaveBeenCalledOnce()
})

test('a proxy from the environment is ignored', async () => {
  vi.stubEnv('grpc_proxy', `http://${await vacantAddress()}`).stubEnv('no_grpc_proxy', 'none.test')
  onTestFinished(() => void vi.unstubAllEnvs())
  const [a, b] = [await startNode('a'), await startNode('b')]
  a.transport.setPeers([{ id: 'b', address: b.address }])
  await until(() => a.events.length > 0)
  expect(a.events[0]).toMatchObject({ type: 'peer-connected' })
})

test('a closed client does not connect again after its backoff', async () => {
  const call = { peer: 'b', address: await vacantAddress(), isBulk: false, onEstablished() {} }
  const sockets = watchSockets()
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  await new Promise((onEnded) => new MessageStream(OPTIONS, { ...call, onEnded }))
  await setImmediate()
  // The count is for the whole process, so it can include a last attempt of the previous test.
  const opened = sockets.length
  expect(opened).toBeGreaterThan(0)
  await vi.advanceTimersByTimeAsync(60_000)
  expect(sockets).toHaveLength(opened)
})
