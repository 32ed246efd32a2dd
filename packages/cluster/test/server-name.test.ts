import { once } from 'node:events'
import { createServer } from 'node:https'
import type { AddressInfo } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { certify } from '@coracle/tooling-test-support/certificates'
import { expect, onTestFinished, test } from 'vitest'
import { HttpClient } from '../src/network/http.ts'

const identity = certify('members.test', '127.0.0.9')

test.for([
  { named: {}, sent: 'members.test' },
  { named: { servername: '127.0.0.9' }, sent: 'false' },
])('the server name of a discovery request with $named is $sent', async ({ named, sent }) => {
  const server = createServer(identity, ({ socket }, response) =>
    response.end(String((socket as TLSSocket).servername)),
  )
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const client = new HttpClient({ ca: identity.cert, ...named }, 50_000)
  expect(await client.post({ host: '127.0.0.1', port, servername: 'members.test' }, '')).toBe(sent)
})
