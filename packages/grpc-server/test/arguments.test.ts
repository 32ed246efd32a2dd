import { once } from 'node:events'
import { connect, type IncomingHttpHeaders } from 'node:http2'
import { expect, onTestFinished, test } from 'vitest'
import { grpcServer, type ServerStreamCall } from '../src/index.ts'
import { message } from './raw-client.ts'

test.each<[string, object]>([
  ['services must be an object', { services: undefined }],
  ['the handler of /a/B must be', { services: { '/a/B': () => {} } }],
  ['listen must be an array', { listen: '127.0.0.1:0' }],
  ['tls must be an object', { tls: false }],
  ['onHttp1 must be a function', { onHttp1: {} }],
  ['admit must not be async', { admit: async () => false }],
  ['deadlineStatus must be', { deadlineStatus: { code: 'UNAVAILABLE' } }],
])('rejects an invalid option: %s', async (text, options) => {
  const starting = grpcServer({ services: {}, ...options })
  await expect(starting).rejects.toThrow(TypeError)
  await expect(starting).rejects.toThrow(text)
})

/** Calls a handler twice on the same connection and returns both statuses. */
async function statusesOf(handler: object): Promise<readonly string[]> {
  const server = await grpcServer({
    listen: ['127.0.0.1:0'],
    services: { '/a/B': handler as never },
  })
  const session = connect(`http://${server.addresses[0]}`)
  onTestFinished(() => {
    session.destroy()
    return server.close()
  })
  async function call(): Promise<string> {
    const stream = session.request({
      ':method': 'POST',
      ':path': '/a/B',
      'content-type': 'application/grpc',
    })
    const fields: IncomingHttpHeaders = {}
    for (const event of ['response', 'trailers'])
      stream.on(event, (more) => Object.assign(fields, more))
    await once(stream.resume().end(message(Uint8Array.of(1))), 'close')
    return [fields['grpc-status'], fields['grpc-message']].join(' ').trim()
  }
  return [await call(), await call()]
}

type Handle = (request: Uint8Array, call: ServerStreamCall) => unknown

test.each<[string, string, Handle]>([
  ['returns a string', 'unary', () => 'text'],
  ['resolves with nothing', 'unary', async () => {}],
  ['resolves with strings', 'unary', async () => ['text']],
  ['writes an ArrayBuffer', 'server-stream', (_, call) => call.write(new ArrayBuffer(1) as never)],
  ['ends with a bare code', 'server-stream', (_, call) => call.end(5 as never)],
])('a handler that %s fails the call but not the connection', async (_, kind, handle) => {
  const failed = expect.stringMatching(/^2 .* must be/)
  expect(await statusesOf({ kind, handle })).toEqual([failed, failed])
})

test('the return value of a streaming handler is ignored', async () => {
  const handle: Handle = (_, call) => setImmediate(() => call.end())
  expect(await statusesOf({ kind: 'server-stream', handle })).toEqual(['0', '0'])
})
