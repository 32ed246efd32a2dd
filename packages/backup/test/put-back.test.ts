import type { EtcdClient } from '@coracle/etcd-client'
import { expect, test } from 'vitest'
import { openBackup, planPutBack, type PutBack } from '../src/index.ts'
import { newBackedUp, saved } from './support.ts'

const CATALOG = JSON.stringify({ format: 1, indexes: [{ table: 'users', name: 'byMail' }] })

/** Saves these keys. `plan` then compares the cluster with that state. */
async function withSaved(
  pairs: Record<string, string>,
  prepare?: (client: EtcdClient) => Promise<unknown>,
) {
  const { client, to: from } = await newBackedUp()
  await Promise.all(Object.entries(pairs).map(([key, value]) => client.put(key, value)))
  await prepare?.(client)
  const revision = await saved(client)
  const plan = async (prefix: string): Promise<PutBack> => {
    await using state = await openBackup({ from, revision })
    return await planPutBack(client, state, { prefix })
  }
  const read = async (prefix: string) =>
    Object.fromEntries(
      (await client.range({ prefix })).pairs.map((pair) => [pair.keyText, pair.text]),
    )
  return { client, plan, read }
}

function summarize({ changes }: PutBack): readonly string[] {
  return changes.map(({ type, key }) => `${type} ${Buffer.from(key).toString()}`)
}

function manyRows(): Record<string, string> {
  return Object.fromEntries(Array.from({ length: 300 }, (_, at) => [`db/users/${at}`, 'row']))
}

test('the plan changes nothing, and applying it touches only the prefix', async () => {
  const before = { 'a/gone': '1', 'a/changed': '2', 'a/same': '3' }
  const { client, plan, read } = await withSaved({ ...before, b: 'old' })
  await client.delete('a/gone')
  await Promise.all(['a/changed', 'a/new', 'b'].map((key) => client.put(key, 'x')))
  const planned = await plan('a/')
  expect(summarize(planned)).toEqual(['change a/changed', 'create a/gone', 'delete a/new'])
  expect(await read('a/new')).toEqual({ 'a/new': 'x' })
  await planned.apply()
  expect([await read('a/'), await read('b')]).toEqual([before, { b: 'x' }])
  expect(summarize(await plan(''))).toEqual(['change b'])
})

test('keys with leases are left to their holders', async () => {
  const { client, plan } = await withSaved({}, async (etcd) =>
    etcd.put('a/old', '', { lease: await etcd.leases.grant(600) }),
  )
  await client.delete('a/old')
  await client.put('a/new', '', { lease: await client.leases.grant(600) })
  expect(await plan('a/')).toMatchObject({ changes: [], leased: 2 })
})

test('a write after the preview is not overwritten', async () => {
  const { client, plan, read } = await withSaved({ a: 'old' })
  await client.delete('a')
  const planned = await plan('a')
  await client.put('a', 'newer')
  await expect(planned.apply()).rejects.toMatchObject({ code: 'CHANGED' })
  expect(await read('a')).toEqual({ a: 'newer' })
})

test('after a stop in the middle a database stays closed, and a new plan does the rest', async () => {
  const before = { ...manyRows(), 'db/.catalog': CATALOG }
  const { client, plan, read } = await withSaved(before)
  await client.delete({ prefix: 'db/users/' })
  const stop = new AbortController()
  const stopped = (await plan('db/')).apply({ signal: stop.signal, count: () => stop.abort() })
  await expect(stopped).rejects.toMatchObject({ code: 'UNFINISHED' })
  expect((await client.get('db/.catalog'))?.text).toContain('put-back')
  const rest = await plan('db/')
  expect(rest.changes).toHaveLength(300 - 128 + 1)
  await rest.apply()
  expect(await read('db/')).toEqual(before)
})

test('a database that is written to since the preview is not closed', async () => {
  const { client, plan } = await withSaved({ 'db/users/1': 'row', 'db/.catalog': CATALOG })
  await client.delete('db/users/1')
  const planned = await plan('db/')
  await client.put('db/users/2', 'row')
  await expect(planned.apply()).rejects.toMatchObject({ code: 'CHANGED' })
  expect((await client.get('db/.catalog'))?.text).toBe(CATALOG)
})

test('a part of a database is refused if it concerns an index, also if the catalog is gone', async () => {
  const { client, plan } = await withSaved({ 'db/.catalog': CATALOG, 'db/notes/1': 'row' })
  await client.delete({ prefix: 'db/' })
  for (const part of ['users/', 'users/1', 'u', 'users.byMail/', '.'])
    await expect(plan(`db/${part}`)).rejects.toMatchObject({ code: 'PART_OF_DATABASE' })
  expect(summarize(await plan('db/notes/'))).toEqual(['create db/notes/1'])
  expect(summarize(await plan('d'))).toEqual(['create db/.catalog', 'create db/notes/1'])
})

test('large values are split into requests that a member takes', async () => {
  const value = 'x'.repeat(900_000)
  const { client, plan } = await withSaved({ 'a/1': value, 'a/2': value, 'a/3': value })
  await client.delete({ prefix: 'a/' })
  await (await plan('a/')).apply()
  expect((await plan('a/')).changes).toEqual([])
})
