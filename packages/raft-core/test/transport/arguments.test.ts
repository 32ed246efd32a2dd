import { expect, test } from 'vitest'
import { resolveNetworkOptions } from '../../src/transport/index.ts'

const valid = { id: 'a', cluster: 'orders', listen: { host: '127.0.0.1', port: 0 } }

test.each<[string, object]>([
  ['id must be a string', { id: 1 }],
  ['listen must be { host, port } or { path }, not string', { listen: '127.0.0.1:2380' }],
  ['listen must be', { listen: undefined }],
  ['secure must be a boolean', { listen: { ...valid.listen, secure: 'true' } }],
  ['tls must be an object', { tls: true }],
  ['mixed must be', { tls: {}, mixed: { listen: 'TLS' } }],
  ['trace must be a function', { trace: {} }],
])('rejects invalid options with "%s"', (message, options) => {
  expect(() => resolveNetworkOptions({ ...valid, ...options })).toThrow(TypeError)
  expect(() => resolveNetworkOptions({ ...valid, ...options })).toThrow(message)
})
