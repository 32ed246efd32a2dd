/** Callbacks must run in the `AsyncLocalStorage` context in which they were registered. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { connect } from 'node:http2'
import type { Socket } from 'node:net'
import { duplexPair } from 'node:stream'
import { expect, onTestFinished, test } from 'vitest'
import { type DuplexCall, grpcServer } from '../src/index.ts'

const user = new AsyncLocalStorage<string>()
const EMPTY_MESSAGE = new Uint8Array(5)

/**
 * Starts a server on an in-memory connection. Returns its socket and a function that starts a call.
 */
async function serve(handle: (call: DuplexCall) => void) {
  const server = await grpcServer({ services: { '/test/Call': { kind: 'duplex', handle } } })
  const [near, far] = duplexPair()
  const session = user.run('service', () => {
    server.accept(far as Socket)
    return connect('http://localhost', { createConnection: () => near })
  })
  onTestFinished(async () => {
    session.destroy()
    far.destroy()
    await server.close()
  })
  await new Promise((resolve) => session.once('remoteSettings', resolve))
  const headers = { ':method': 'POST', ':path': '/test/Call', 'content-type': 'application/grpc' }
  return { socket: far, call: () => session.request(headers).resume() }
}

test('call listeners run in the async context in which they were registered', async () => {
  const seen: Record<string, unknown> = {}
  const note = (name: string) => (): void => void (seen[name] = user.getStore())
  const { call } = await serve((call) =>
    user.run('ada', () => {
      call.receive({ message: note('message'), end: note('end') })
      call.onRoom(note('room'))
      call.onCancelled(note('cancelled'))
      call.onceOver(note('over'))
      call.write(new Uint8Array(2 << 20), note('sent'))
    }),
  )
  const stream = call().end(EMPTY_MESSAGE)
  await expect.poll(() => 'sent' in seen).toBe(true)
  stream.close()
  await expect.poll(() => 'over' in seen).toBe(true)
  const names = ['message', 'end', 'room', 'sent', 'cancelled', 'over']
  expect(seen).toEqual(Object.fromEntries(names.map((name) => [name, 'ada'])))
})

test("handlers run in the connection's async context even if other code resumes the socket", async () => {
  const seen: unknown[] = []
  const { socket, call } = await serve(() => void seen.push(user.getStore()))
  socket.pause()
  call()
  await expect.poll(() => socket.readableLength).toBeGreaterThan(0)
  user.run('ada', () => socket.resume())
  await expect.poll(() => seen).toEqual(['service'])
})
