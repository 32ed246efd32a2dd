/** Unauthenticated requests must be cheap to reject when authentication is enabled. */
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest'
import { type Guarded, outcomeOf, startWithAuth } from '../../support/guarded.ts'
import { text } from '../../support/harness.ts'
import { base64, post, stream } from '../../support/http-client.ts'
import { webSocket } from '../../support/web-socket-client.ts'

const NO_USER = 'etcdserver: user name is empty'
const PADDING = ' '.repeat(200_000)

let server: Guarded
beforeAll(async () => {
  server = await startWithAuth({ limits: { quotaBackendBytes: 100_000 } })
})
afterAll(() => server[Symbol.asyncDispose]())

const tooMuch = { key: text('k'), value: new Uint8Array(200_000) }

test.each([
  ['KV/Put', tooMuch],
  ['KV/Txn', { success: [{ request_put: tooMuch }] }],
  ['KV/DeleteRange', { key: text('k') }],
  ['KV/Compact', { revision: 1 }],
  ['Lease/LeaseGrant', { TTL: 5 }],
  ['Lease/LeaseRevoke', { ID: 5 }],
])('an unauthenticated %s request is never proposed to Raft', async (method, request) => {
  using propose = vi.spyOn(server.node, 'propose')
  expect(await outcomeOf(server.client.call(method, request))).toMatchObject({ details: NO_USER })
  expect(propose).not.toHaveBeenCalled()
})

test('a small request is validated before it is authenticated, as in etcd', async () => {
  const { json } = await post(server.address, '/v3/kv/put', {})
  expect(json['message']).toBe('etcdserver: key is not provided')
})

describe('the gateway requires authentication before decoding a large request', () => {
  const TRANSPORTS: Record<string, (body: string, token?: string) => Promise<unknown>> = {
    async 'as a request'(body, token) {
      const headers = token === undefined ? {} : { authorization: token }
      return (await post(server.address, '/v3/kv/range', body, headers)).json
    },
    async 'with Grpc-Metadata-Authorization'(body, token) {
      const headers = token === undefined ? {} : { 'grpc-metadata-authorization': token }
      return (await post(server.address, '/v3/kv/range', body, headers)).json
    },
    async 'in a stream'(body, token) {
      const headers = token === undefined ? {} : { authorization: token }
      using responses = await stream(server.address, '/v3/watch', body, headers)
      return await responses.next()
    },
    async 'on a WebSocket'(body, token) {
      const protocols = token === undefined ? [] : ['Bearer', token]
      using socket = await webSocket(server.address, '/v3/watch', { protocols })
      socket.send(body)
      return await socket.next()
    },
  }
  const key = base64('k')

  test.for(Object.entries(TRANSPORTS))(
    'checks authentication before parsing JSON that is sent %s',
    async ([, ask]) => {
      const malformed = `{${PADDING}"key":1,"create_request":1}`
      const valid = `{${PADDING}${JSON.stringify({ key, create_request: { key } }).slice(1)}`
      expect(await ask(malformed)).toMatchObject({ message: NO_USER })
      expect(JSON.stringify(await ask(valid, server.tokens.ann))).toContain('"revision"')
    },
  )
})
