import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Connection } from '../src/connection.ts'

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
