import { once } from 'node:events'
import { createSecureServer } from 'node:http2'
import type { AddressInfo } from 'node:net'
import { lookup } from 'node:dns'
import { certify } from '@coracle/tooling-test-support/certificates'
import { expect, onTestFinished, test } from 'vitest'
import { dial } from '../src/network/dial.ts'
import { resolveNetwork } from '../src/network/options.ts'

const identity = certify('localhost', '127.0.0.9')

/** Connects to a new server, and returns the name that it received. */
async function connect(host: string, named: { readonly servername?: string }): Promise<unknown> {
  let sent: unknown
  const server = createSecureServer(identity).on(
    'secureConnection',
    (socket) => (sent = socket.servername),
  )
  onTestFinished(() => void server.close())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const endpoints = `${host}:${(server.address() as AddressInfo).port}`
  const settings = resolveNetwork({ endpoints, tls: { ca: identity.cert, ...named } })
  const { signal } = new AbortController()
  const { session } = await dial(settings.endpoints[0]!, { lookup, reached() {} }, settings, signal)
  session.destroy()
  return sent
}

test('the host name is sent as the server name', async () => {
  expect(await connect('localhost', {})).toBe('localhost')
})

test('an IP address in servername is verified, but not sent', async () => {
  expect(await connect('127.0.0.1', { servername: '127.0.0.9' })).toBe(false)
  await expect(connect('localhost', { servername: '127.0.0.8' })).rejects.toThrow('127.0.0.8')
})
