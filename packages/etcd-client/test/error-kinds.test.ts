import { expect, test } from 'vitest'
import { isOutage } from '../src/call/error-kinds.ts'
import { ClientError, Code } from '../src/index.ts'

test.each([
  ['context canceled', true],
  ['etcdserver: request cancelled', true],
  ['the client is closed', false],
])('classifies the CANCELLED error "%s" (outage: %s)', (message, expected) => {
  expect(isOutage(new ClientError({ code: Code.CANCELLED, message }))).toBe(expected)
})
