import { startServer } from '@coracle/etcd-api'
import { inherited, withUndefined } from '@coracle/tooling-test-support/options'
import { expect, test } from 'vitest'
import { coordination, observeLeader } from '../src/index.ts'

test('locks, elections and schedules use the default for an undefined option', async () => {
  await using server = await startServer()
  const unset = withUndefined()
  const locks = coordination(server.client, unset)
  expect(await locks.lock('a', unset, () => 1)).toBe(1)
  expect(await locks.tryLock('a', unset, () => 2)).toMatchObject({ result: 2 })
  expect(await locks.leader('a', unset)).toBeNull()
  for await (const leader of observeLeader(server.client, 'a', unset)) {
    expect(leader).toBeNull()
    break
  }
  const led = new AbortController()
  await locks.lead('a', withUndefined({ signal: led.signal }), () => led.abort())
  const ran = new AbortController()
  const next = (after: Date) => new Date(after.getTime() + 1)
  const schedule = withUndefined({ next, runs: 'at-most-once', signal: ran.signal })
  await locks.schedule('b', schedule, () => ran.abort())
  expect([led.signal.aborted, ran.signal.aborted]).toEqual([true, true])
})

test('an election uses an inherited signal', async () => {
  await using server = await startServer()
  const led = new AbortController()
  await coordination(server.client).lead('a', inherited({ signal: led.signal }), () => led.abort())
  expect(led.signal.aborted).toBe(true)
})

test('an undefined prefix is rejected, because it would select other locks', async () => {
  await using server = await startServer()
  const options: object = { prefix: undefined }
  expect(() => coordination(server.client, options)).toThrow('prefix must be a string')
  expect(() => observeLeader(server.client, 'a', options)).toThrow('prefix must be a string')
})

test('an empty prefix is rejected, because it usually comes from an unset variable', async () => {
  await using server = await startServer()
  const error = new TypeError('prefix must not be empty: omit it to use none')
  expect(() => coordination(server.client, { prefix: '' })).toThrow(error)
  expect(() => observeLeader(server.client, 'a', { prefix: '' })).toThrow(error)
})
