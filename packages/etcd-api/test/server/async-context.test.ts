/** An in-process client's `AsyncLocalStorage` context must not leak into the server. */
import { AsyncLocalStorage } from 'node:async_hooks'
import { type Environment, systemEnvironment } from '@coracle/raft-core'
import { expect, test } from 'vitest'
import { startServer } from '../../src/index.ts'

const user = new AsyncLocalStorage<string>()

test('runs server timers in the async context in which the server was started', async () => {
  const seen = new Set<unknown>()
  const system = systemEnvironment()
  const environment: Environment = {
    ...system,
    every(intervalMs, beat) {
      // Ignore timers of a second or more, which belong to the client's deadlines.
      if (intervalMs < 1_000) seen.add(user.getStore())
      return system.every(intervalMs, beat)
    },
  }
  await using server = await user.run('service', () => startServer({ environment }))
  const { id } = await server.client.leases.grant(60)
  await user.run('ada', () => server.client.leases.renew(id))
  expect([...seen]).toEqual(['service'])
})
