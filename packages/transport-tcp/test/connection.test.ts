import { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Connection, HangUp } from '../src/connection.ts'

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
