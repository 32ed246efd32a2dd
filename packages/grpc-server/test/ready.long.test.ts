/** A server withholds its SETTINGS frame until it is ready. */
import { once } from 'node:events'
import type { Socket } from 'node:net'
import { duplexPair } from 'node:stream'
import { setImmediate } from 'node:timers/promises'
import { freeAddresses } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test, vi } from 'vitest'
import { FrameType } from '../src/http2/frames.ts'
import { grpcServer } from '../src/index.ts'
import { frame, headers, join, PREFACE, SETTINGS } from './raw-client.ts'

/** Uses in-memory connections, so that the server has reacted after one event-loop iteration. */
async function startServer() {
  let resolve = (): void => {}
  const ready = new Promise<void>((done) => (resolve = done))
  const server = await grpcServer({ services: {}, ready, limits: { shutdownTimeoutMs: 0 } })
  onTestFinished(() => server.close())
  const connect = () => {
    const [client, socket] = duplexPair()
    server.accept(socket as Socket)
    client.write(join(PREFACE, SETTINGS))
    return { client, socket, hasResponse: () => client.readableLength > 0 }
  }
  return { server, connect, resolve }
}

test('the handshake completes only when the server is ready', async () => {
  const { connect, resolve } = await startServer()
  const early = connect()
  early.client.write(frame(FrameType.PING, 0, 0, new Uint8Array(8)))
  await settled()
  expect(early.hasResponse()).toBe(false)
  resolve()
  await expect.poll(early.hasResponse).toBe(true)
  await expect.poll(connect().hasResponse).toBe(true)
})

test.each([
  ['a request', headers(1)],
  ['the header of an oversized frame', Uint8Array.of(0xff, 0xff, 0xff, 0, 0, 0, 0, 0, 0)],
  ['more than 4 KiB', frame(0xff, 0, 0, new Uint8Array(5_000))],
])('a client that sends %s is served before the server is ready', async (_, bytes) => {
  const { client, hasResponse } = (await startServer()).connect()
  for (const part of [bytes.subarray(0, 2), bytes.subarray(2)]) {
    await settled()
    client.write(part)
  }
  await expect.poll(hasResponse).toBe(true)
})

test('the oldest of more than 1,000 waiting connections is closed', async () => {
  const { connect } = await startServer()
  const sockets = Array.from({ length: 1_001 }, () => connect().socket)
  await settled()
  expect(sockets.flatMap(({ destroyed }, at) => (destroyed ? at : []))).toEqual([0])
})

test('a connection is closed after waiting for 21 s, unless it is being served', async () => {
  const { connect } = await startServer()
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
  onTestFinished(() => void vi.useRealTimers())
  const [waiting, served] = [connect(), connect()]
  served.client.write(headers(1))
  await settled()
  vi.advanceTimersByTime(20_999)
  expect(waiting.socket.destroyed).toBe(false)
  vi.advanceTimersByTime(1)
  expect([waiting.socket.destroyed, served.socket.destroyed]).toEqual([true, false])
})

test('a waiting connection is closed if the client disconnects or the server shuts down', async () => {
  const { server, connect } = await startServer()
  const [first, second] = [connect(), connect()]
  first.client.end()
  await once(first.socket, 'close')
  const closed = server.close()
  expect(second.socket.destroyed).toBe(true)
  await closed
})

test('the server closes if it cannot become ready', async () => {
  await using server = await grpcServer({
    services: {},
    ready: Promise.reject(new Error('no data')),
  })
  const [, socket] = duplexPair()
  server.accept(socket as Socket)
  expect(socket.destroyed).toBe(true)
})

test('the ports are freed if the server fails to become ready before it listens', async () => {
  const ready = Promise.reject(new Error('no data'))
  const listen = await freeAddresses(2)
  await (await grpcServer({ services: {}, listen, ready })).close()
  await using successor = await grpcServer({ services: {}, listen })
  expect(successor.addresses).toEqual(listen)
})

async function settled(): Promise<void> {
  // The server flushes its frames in an immediate of its own.
  await setImmediate()
  await setImmediate()
}
