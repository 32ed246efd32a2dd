import { withUndefined } from '@coracle/tooling-test-support/options'
import { expect, test } from 'vitest'
import { database, queue, table } from '../src/index.ts'
import { useServer } from './support/server.ts'

const server = useServer()

test('tables, queues and calls use the default for an undefined option', async () => {
  const unset = withUndefined()
  const byName = withUndefined({ on: [withUndefined({ path: ['name'] })] })
  const tables = { users: table(withUndefined({ indexes: { byName } })), mail: queue(unset) }
  await using db = database(server.etcd, withUndefined({ prefix: 'db/', tables, limits: unset }))
  await db.transaction(({ users, mail }) => {
    users.put('a', { name: 'Ada' })
    mail.add('welcome', unset)
  }, unset)
  expect(await db.read(({ users }) => users.get('a'), unset)).toEqual({ name: 'Ada' })
  expect(await db.importRows('users', ['{"key":"b","value":{"name":"Bo"}}\n'], unset)).toBe(1)
  const done = new AbortController()
  const payloads: unknown[] = []
  const handle = (payload: unknown): void => {
    payloads.push(payload)
    done.abort()
  }
  await db.work('mail', handle, withUndefined({ signal: done.signal }))
  expect(payloads).toEqual(['welcome'])
})

test('a selection rejects a misspelt option even if it is undefined', async () => {
  const db = server.open({ users: table() })
  await expect(db.each('users', { prefx: undefined } as never, () => {})).rejects.toThrow('prefx')
})

test('strict may be true, but not false', async () => {
  const options = { prefix: 'db/', tables: {} }
  await database(server.etcd, { ...options, strict: true }).close()
  // @ts-expect-error: tables are always strict
  expect(() => database(server.etcd, { ...options, strict: false })).toThrow('always strict')
})
