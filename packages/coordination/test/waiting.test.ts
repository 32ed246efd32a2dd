import { ClientError, Code } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { isTransient } from '../src/waiting.ts'

test.each([
  ['context canceled', true],
  ['etcdserver: request cancelled', true],
  ['the client is closed', false],
])('classifies the CANCELLED error "%s" (transient: %s)', (message, expected) => {
  expect(isTransient(new ClientError({ code: Code.CANCELLED, message }))).toBe(expected)
})
