/**
 * Tests how watch streams end. Clients should resume a watch after a transient error, but not after
 * losing permission.
 */
import { RaftError } from '@coracle/raft-core'
import { LONG } from '@coracle/tooling-vitest/long'
import { afterEach, describe, expect, test } from 'vitest'
import { enable, type Guarded, outcomeOf, startWithAuth, tokenOf } from '../../support/guarded.ts'
import { type Harness, type RawDuplex, startHarness, text } from '../../support/harness.ts'
import { type StagedTime, stagedTime } from '../../support/staged-time.ts'

const key = text('k')
const create = { create_request: { key } }
/** etcd clients resume a watch after any UNAVAILABLE error other than "no leader". */
const CHANGED = { code: 14, details: 'etcdserver: users or roles changed, watch again' }
const TIMED_OUT = { code: 14, details: 'etcdserver: request timed out' }

let harness: Harness
afterEach(() => harness[Symbol.asyncDispose]())

async function guarded(): Promise<Guarded & { readonly time: StagedTime }> {
  const time = stagedTime()
  const server = await startWithAuth({ environment: time })
  harness = server
  return { ...server, time }
}

async function watching(server: Harness, token: string): Promise<RawDuplex> {
  const watch = server.client.duplex('Watch/Watch', { token })
  watch.send(create)
  expect(await watch.next()).toMatchObject({ created: true })
  return watch
}

describe('transient errors during watch creation', () => {
  const unavailable = new RaftError('UNAVAILABLE', 'no majority')

  test('a watch fails with a retryable error if a new member has no leader', async () => {
    harness = await startHarness({}, (node) => {
      node.changeStatus({ appliedIndex: 0, leader: null })
      node.failWith(unavailable)
    })
    using watch = harness.client.duplex('Watch/Watch')
    watch.send(create)
    expect(await outcomeOf(watch.next())).toEqual(TIMED_OUT)
  })

  test.each([
    ['a member without a quorum', unavailable],
    ['a member with an unexpected error', new TypeError('a defect')],
  ])(
    'a watch fails with a retryable error if permissions cannot be checked (case: %s)',
    async (_, error) => {
      const { client, node, tokens } = await guarded()
      node.failWith(error)
      using watch = client.duplex('Watch/Watch', { token: tokens.ann })
      watch.send({ create_request: { key: text('secret') } })
      expect(await outcomeOf(watch.next())).toMatchObject({ code: 14 })
    },
  )

  test('a watch with an unknown token gets a retryable error when there is no leader', async () => {
    const { client, node } = await guarded()
    node.changeStatus({ leader: null })
    node.failWith(unavailable)
    const metadata = { token: 'forgotten' }
    expect(await outcomeOf(client.call('KV/Range', { key }, { metadata }))).toMatchObject({
      details: 'etcdserver: invalid auth token',
    })
    using watch = client.duplex('Watch/Watch', metadata)
    watch.send(create)
    expect(await outcomeOf(watch.next())).toEqual(TIMED_OUT)
  })

  test("a login without a leader fails with an error that etcd's Go client retries", async () => {
    harness = await startHarness({}, (node) => {
      node.changeStatus({ appliedIndex: 0, leader: null })
      node.failWith(unavailable)
    })
    const asked = harness.client.call('Auth/Authenticate', { name: 'ann', password: 'ann' })
    expect(await outcomeOf(asked)).toEqual({
      code: 14,
      details: 'etcdserver: authentication is temporarily unavailable, retry',
    })
  })

  test('a watch fails with a retryable error if the member is overloaded', async () => {
    const limits = { maxPendingRequests: 1 }
    harness = await startHarness({ limits }, (node) => {
      node.changeStatus({ appliedIndex: 0 })
      node.hold()
    })
    const other = outcomeOf(harness.client.call('KV/Range', { key }))
    // The member makes two reads of its own at startup.
    await harness.node.holding(3)
    using watch = harness.client.duplex('Watch/Watch')
    watch.send(create)
    expect(await outcomeOf(watch.next())).toMatchObject({ code: 14 })
    harness.node.release()
    await other
  })
})

describe('a running watch', () => {
  const losses: [string, string, object][] = [
    ['the role was revoked', 'Auth/UserRevokeRole', { name: 'ann', role: 'ann' }],
    [
      'the permission was revoked',
      'Auth/RoleRevokePermission',
      { role: 'ann', key, range_end: text('l') },
    ],
    ['the role was deleted', 'Auth/RoleDelete', { role: 'ann' }],
    ['the user was deleted', 'Auth/UserDelete', { name: 'ann' }],
    ['the password was changed', 'Auth/UserChangePassword', { name: 'ann', password: 'new' }],
  ]

  test.each(losses)('a watch receives no more events after %s', async (_, method, request) => {
    const server = await guarded()
    using watch = await watching(server, server.tokens.ann)
    await server.manage(method, request)
    await server.manage('KV/Put', { key, value: text('secret') })
    expect(await outcomeOf(watch.next())).toEqual(CHANGED)
  })

  test.each(losses)('an idle watch is closed soon after %s', async (_, method, request) => {
    const server = await guarded()
    using watch = await watching(server, server.tokens.ann)
    await server.manage(method, request)
    server.time.advance(500)
    expect(await outcomeOf(watch.next())).toEqual(CHANGED)
  })

  test('enabling authentication closes anonymous watches', async () => {
    const time = stagedTime()
    harness = await startHarness({ auth: { bcryptCost: 4 }, environment: time })
    using watch = await watching(harness, '')
    await enable(harness.client)
    time.advance(500)
    expect(await outcomeOf(watch.next())).toEqual(CHANGED)
    using again = await watching(harness, await tokenOf(harness.client, 'ann'))
    expect(again.arrived).toBe(0)
  })

  test(
    'a watch continues if the password is set to the same value, but its token is revoked',
    LONG,
    async () => {
      const server = await guarded()
      using watch = await watching(server, server.tokens.ann)
      await server.manage('Auth/UserChangePassword', { name: 'ann', password: 'ann' })
      await server.manage('KV/Put', { key })
      expect(await watch.next()).toMatchObject({ events: [{ kv: { key: 'k' } }] })
      const read = server.client.call(
        'KV/Range',
        { key },
        { metadata: { token: server.tokens.ann } },
      )
      expect(await outcomeOf(read)).toMatchObject({ details: 'etcdserver: invalid auth token' })
    },
  )

  test('a watch is not affected by token expiry or by changes to other users', async () => {
    const server = await guarded()
    using watch = await watching(server, server.tokens.ann)
    await server.manage('Auth/UserAdd', { name: 'bob', password: 'bob' })
    await server.manage('Auth/UserDelete', { name: 'bob' })
    await server.manage('Auth/RoleRevokePermission', { role: 'ann', key: text('r') })
    server.time.advance(400_000)
    await server.manage('KV/Put', { key })
    expect(await watch.next()).toMatchObject({ events: [{ kv: { key: 'k' } }] })
  })

  test('an Observe stream fails after its user loses read permission', async () => {
    const server = await guarded()
    const { client, tokens, manage } = server
    const seen: unknown[] = []
    const observed = (async () => {
      const messages = client.each('Election/Observe', { name: key }, { token: tokens.ann })
      for await (const { kv } of messages) seen.push((kv as { value: string }).value)
    })()
    const outcome = outcomeOf(observed)
    const { leader } = await manage('Election/Campaign', { name: key, value: text('first') })
    await expect.poll(() => seen).toEqual(['first'])
    await manage('Auth/UserRevokeRole', { name: 'ann', role: 'ann' })
    const { name, key: place, ...rest } = leader as { name: string; key: string }
    const again = { leader: { name: text(name), key: text(place), ...rest }, value: text('second') }
    await manage('Election/Proclaim', again)
    expect(await outcome).toEqual({ code: 7, details: 'etcdserver: permission denied' })
    expect(seen).toEqual(['first'])
  })
})
