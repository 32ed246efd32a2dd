import { once } from 'node:events'
import tls from 'node:tls'
import type { NodeTlsOption } from '@coracle/raft-core/internal/node'
import { certify } from '@coracle/tooling-test-support/certificates'
import { inherited, withUndefined } from '@coracle/tooling-test-support/options'
import { expect, expectTypeOf, onTestFinished, test } from 'vitest'
import { grpcServer } from '../src/index.ts'
import { copyServerOptions, resolveLimits } from '../src/options.ts'

test('an undefined limit has its default', () => {
  expect(resolveLimits(withUndefined())).toStrictEqual(resolveLimits())
})

test("an undefined minVersion has the server's default, and not Node's", async () => {
  const { DEFAULT_MIN_VERSION } = tls
  onTestFinished(() => void (tls.DEFAULT_MIN_VERSION = DEFAULT_MIN_VERSION))
  tls.DEFAULT_MIN_VERSION = 'TLSv1.3'
  const identity = certify('server', '127.0.0.1')
  await using server = await grpcServer(
    withUndefined({ listen: ['127.0.0.1:0'], services: {}, tls: withUndefined(identity) }),
  )
  const port = Number(server.addresses[0]!.split(':')[1])
  const versions = { minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' } as const
  const socket = tls.connect({ host: '127.0.0.1', port, ca: identity.cert, ...versions })
  await once(socket, 'secureConnect')
  expect(socket.getProtocol()).toBe('TLSv1.2')
  socket.destroy()
})

test('setSecureContext keeps the options that are undefined', async () => {
  const identity = certify('server', '127.0.0.1')
  const strict = { ...identity, minVersion: 'TLSv1.3' } as const
  await using server = await grpcServer({ listen: ['127.0.0.1:0'], services: {}, tls: strict })
  server.setSecureContext(withUndefined(identity))
  const port = Number(server.addresses[0]!.split(':')[1])
  const socket = tls.connect({ host: '127.0.0.1', port, ca: identity.cert, maxVersion: 'TLSv1.2' })
  await expect(once(socket, 'secureConnect')).rejects.toThrow(/protocol version|disconnected/)
})

test('a server keeps inherited options, also for TLS', () => {
  type Name = keyof NonNullable<Parameters<typeof copyServerOptions>[0]['tls']>
  expectTypeOf<Exclude<Name, NodeTlsOption>>().toBeNever()
  const options = { services: {}, listen: [], tls: inherited({ requestCert: true }) }
  expect({ ...copyServerOptions(inherited(options)).tls }).toEqual({ requestCert: true })
})
