import { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Connection, HangUp } from '../src/connection.ts'
import { MAGIC } from '../src/frame.ts'
import { framed } from './nodes.ts'

test('the keepalive timeout is suspended while backpressure pauses the connection', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  const stream = new Duplex({ read() {}, write: (_chunk, _encoding, done) => done() })
  const socket = Object.assign(stream, { setNoDelay() {} }) as unknown as Socket
  const connection = new Connection(socket, { keepaliveMs: 10, handshakeTimeoutMs: 10 })
  connection.established(1024)
  connection.pause()
  vi.advanceTimersByTime(1_000)
  expect(connection.closed).toBe(false)
  connection.resume()
  vi.advanceTimersByTime(40)
  expect(connection.closed).toBe(true)
})

test.each(['ECONNRESET', 'EPIPE', 'ECONNABORTED'])(
  '%s before any data is a hang-up',
  async (code) => {
    const socket = new Socket()
    const connection = new Connection(socket, { keepaliveMs: 60_000, handshakeTimeoutMs: 60_000 })
    socket.destroy(Object.assign(new Error(code), { code }))
    expect(await new Promise((resolve) => connection.onClosed(resolve))).toBeInstanceOf(HangUp)
  },
)

test('a frame that arrives together with a rejected frame is not delivered', () => {
  const socket = new Socket()
  const connection = new Connection(socket, { keepaliveMs: 60_000, handshakeTimeoutMs: 60_000 })
  const reject = vi.fn(() => connection.destroy(new Error('rejected')))
  connection.onPayload(reject)
  socket.emit('data', Buffer.concat([MAGIC, framed(Uint8Array.of(1)), framed(Uint8Array.of(2))]))
  expect(reject).toHaveBeenCalledExactlyOnceWith(Uint8Array.of(1))
})
