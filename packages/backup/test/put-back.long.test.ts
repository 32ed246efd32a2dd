import type { EtcdClient } from '@coracle/etcd-client'
import { expect, test, vi } from 'vitest'
import { openBackup, planPutBack, type PutBack } from '../src/index.ts'
import { newAgent, newBackedUp, newDirectory, newServer, saved } from './support.ts'

const CATALOG = JSON.stringify({ format: 1, indexes: [{ table: 'users', name: 'byMail' }] })
const CLOSED = '{"format":"put-back"}'

/**
 * Writes the given keys and backs them up. The returned `plan` function plans an in-place restore
 * from that backup.
 */
async function withSaved(
  pairs: Record<string, string>,
  prepare?: (client: EtcdClient) => Promise<unknown>,
) {
  const { server, client, to: from, agent } = await newBackedUp()
  await Promise.all(Object.entries(pairs).map(([key, value]) => client.put(key, value)))
  await prepare?.(client)
  const revision = await saved(client)
  // Stop the agent, because its status writes would shift the expected revisions.
  await agent.close()
  const plan = async (prefix: string, etcd = client): Promise<PutBack> => {
    await using state = await openBackup({ from, revision })
    return await planPutBack(etcd, state, { prefix })
  }
  const read = async (prefix: string) =>
    Object.fromEntries(
      (await client.range({ prefix })).pairs.map((pair) => [pair.keyText, pair.text]),
    )
  return { server, client, plan, read }
}

function summarize({ changes }: PutBack): readonly string[] {
  return changes.map(({ type, key }) => `${type} ${Buffer.from(key).toString()}`)
}

function manyRows(): Record<string, string> {
  return Object.fromEntries(Array.from({ length: 300 }, (_, at) => [`db/users/${at}`, 'row']))
}

test('an in-place restore changes only the keys under the prefix', async () => {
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

test('skips keys attached to leases', async () => {
  const { client, plan } = await withSaved({}, async (etcd) =>
    etcd.put('a/old', '', { lease: await etcd.leases.grant(600) }),
  )
  await client.delete('a/old')
  await client.put('a/new', '', { lease: await client.leases.grant(600) })
  expect(await plan('a/')).toMatchObject({ changes: [], leased: 2 })
})

test('does not overwrite a key that changed after the restore was planned', async () => {
  const { client, plan, read } = await withSaved({ a: 'old' })
  await client.delete('a')
  const planned = await plan('a')
  await client.put('a', 'newer')
  await expect(planned.apply()).rejects.toMatchObject({ code: 'CHANGED' })
  expect(await read('a')).toEqual({ a: 'newer' })
})

test('an interrupted restore leaves the database locked until the restore is run again', async () => {
  const before = { ...manyRows(), 'db/.catalog': CATALOG }
  const { client, plan, read } = await withSaved(before)
  await client.delete({ prefix: 'db/users/' })
  const stop = new AbortController()
  const stopped = (await plan('db/')).apply({ signal: stop.signal, count: () => stop.abort() })
  await expect(stopped).rejects.toMatchObject({ code: 'UNFINISHED' })
  expect((await client.get('db/.catalog'))?.text).toContain('put-back')
  const rest = await plan('db/')
  expect(rest.changes).toHaveLength(300 - 127 + 1)
  expect(await read('.coracle/backup/put-back/')).toEqual({ '.coracle/backup/put-back/db/': '' })
  const { revisionBefore: revision } = await rest.apply()
  expect(await read('db/')).toEqual(before)
  expect(await read('.coracle/backup/put-back/')).toEqual({})
  expect((await client.range({ prefix: 'db/' }, { revision })).pairs).toMatchObject([
    { text: CATALOG },
  ])
})

test.for([
  ['a catalog', { 'db/.catalog': CATALOG }],
  ['no catalog', { 'db/.sessions/1f': '1' }],
] as const)(
  'restoring a database with %s also reverts writes made after planning',
  async ([, own]) => {
    const before = { 'db/users/1': 'row', ...own }
    const { client, plan, read } = await withSaved(before)
    await client.delete('db/users/1')
    await client.put('db/.deleted/users', '')
    const planned = await plan('d')
    expect([summarize(planned), planned.databases]).toEqual([['create db/users/1'], ['db/']])
    await client.put('db/users/1', 'newer')
    const { revision } = await client.put('db/users/2', 'row')
    // Simulate an in-flight request that arrives after the restore has locked the database.
    const txn = client.txn.bind(client)
    vi.spyOn(client, 'txn').mockImplementationOnce(async (request) => {
      await client.put('db/jobs/1', 'late')
      return await txn(request)
    })
    // Add 1, because the restore writes a marker key before it changes any data.
    expect(await planned.apply()).toEqual({ revisionBefore: revision + 1 })
    expect(await read('db/')).toEqual(before)
  },
)

test('unlocks the database if the restore fails before changing a row', async () => {
  const { client, plan, read } = await withSaved({ 'db/users/1': 'row', 'db/.catalog': CATALOG })
  await client.delete('db/users/1')
  const planned = await plan('db/')
  vi.spyOn(client, 'pages').mockImplementationOnce(() => {
    throw new Error('no answer')
  })
  await expect(planned.apply()).rejects.toThrow(/^no answer$/)
  expect(await read('db/')).toEqual({ 'db/.catalog': CATALOG })
})

test('the database stays locked when a second restore interrupts the first', async () => {
  const { client, plan } = await withSaved({ ...manyRows(), 'db/.catalog': CATALOG })
  await client.delete({ prefix: 'db/users/' })
  const puts: Promise<unknown>[] = []
  const count = () => void puts.push(client.put('db/.catalog', CLOSED))
  await expect((await plan('db/')).apply({ count })).rejects.toMatchObject({ code: 'UNFINISHED' })
  await Promise.all(puts)
  expect((await plan('db/')).changes).toHaveLength(300 - 127 + 1)
  const again = await plan('db/')
  vi.spyOn(client, 'pages').mockImplementationOnce(() => {
    throw new Error('no answer')
  })
  await expect(again.apply()).rejects.toThrow('Requests to the database db/ may block')
})

test('rejects a backup that was taken during another in-place restore', async () => {
  const { plan } = await withSaved({ 'db/.catalog': CLOSED })
  await expect(plan('db/')).rejects.toThrow('another in-place restore')
})

test('a restore point inside an in-place restore has a warning for the locked database', async () => {
  const { client, to: from } = await newBackedUp()
  const put = async (key: string, value: string) => (await client.put(key, value)).revision
  await put('db/.catalog', CATALOG)
  const before = await put('not-a-catalog', CLOSED)
  const locked = await put('db/.catalog', CLOSED)
  await put('db/users/1', 'row')
  const lockedAgain = await put('db/.catalog', CLOSED)
  await put('bare/.catalog', CLOSED)
  const bothLocked = await put('db/users/2', 'row')
  await put('db/.catalog', CATALOG)
  await client.delete('bare/.catalog')
  const after = await saved(client)
  const warningsAt = async (revision: number) => {
    await using state = await openBackup({ from, revision })
    return state.warnings
  }
  const warning = expect.stringMatching(`database db/ is locked.* before revision ${locked} `)
  expect(await warningsAt(before)).toEqual([])
  expect(await warningsAt(locked)).toEqual([warning])
  expect(await warningsAt(lockedAgain)).toEqual([warning])
  expect(await warningsAt(bothLocked)).toEqual([warning, expect.stringContaining('bare/ is')])
  expect(await warningsAt(after)).toEqual([])
})

test('a restore warns about a database that was locked before the full backup', async () => {
  const [{ client }, from] = [await newServer(), await newDirectory()]
  await client.put('db/.catalog', CLOSED)
  await (await newAgent(client, { to: from })).saved()
  await using state = await openBackup({ from, revision: await saved(client) })
  expect(state.warnings).toEqual([expect.stringContaining('database db/ is locked')])
})

test('rejects restoring a single queue if the database uses job keys or job groups', async () => {
  const catalog = JSON.stringify({ format: 2, indexes: [], features: ['job-keys-and-groups'] })
  const { plan } = await withSaved({ 'db/.catalog': catalog })
  await expect(plan('db/jobs/')).rejects.toMatchObject({ code: 'PART_OF_DATABASE' })
})

test('rejects a partial restore that would make an index inconsistent', async () => {
  const { client, plan } = await withSaved({ 'db/.catalog': CATALOG, 'db/notes/1': 'row' })
  await client.delete({ prefix: 'db/' })
  for (const part of ['users/', 'users/1', 'u', 'users.byMail/', '.'])
    await expect(plan(`db/${part}`)).rejects.toMatchObject({ code: 'PART_OF_DATABASE' })
  expect(summarize(await plan('db/notes/'))).toEqual(['create db/notes/1'])
  expect(summarize(await plan('d'))).toEqual(['create db/.catalog', 'create db/notes/1'])
})

test('splits large values across transactions to stay within the request size limit', async () => {
  const value = 'x'.repeat(900_000)
  const { client, plan } = await withSaved({ 'a/1': value, 'a/2': value, 'a/3': value })
  await client.delete({ prefix: 'a/' })
  await (await plan('a/')).apply()
  expect((await plan('a/')).changes).toEqual([])
})

test('a write with an unknown outcome is reported as a partial restore', async () => {
  const { client, plan } = await withSaved({ a: 'saved' })
  await client.put('a', 'changed')
  const planned = await plan('a')
  vi.spyOn(client, 'txn').mockRejectedValueOnce(new Error('no response'))
  await expect(planned.apply()).rejects.toMatchObject({ code: 'UNFINISHED' })
})

/** Writes idempotency results, and returns their lease. */
async function putResults(client: EtcdClient, results: Record<string, string>): Promise<bigint> {
  const { id: lease } = await client.leases.grant(500)
  for (const [name, result] of Object.entries(results))
    await client.put(`db/.results/${name}`, JSON.stringify({ result }), { lease })
  return lease
}

test('restores idempotency results, except those that have expired', async () => {
  let expired = 0n
  const { client, plan, read } = await withSaved({}, async (etcd) => {
    await putResults(etcd, { same: 'old', deleted: 'old', changed: 'old' })
    expired = await putResults(etcd, { expired: 'old', reused: 'old' })
  })
  await client.leases.revoke(expired)
  await client.delete('db/.results/deleted')
  await putResults(client, { changed: 'new', reused: 'new', added: 'new' })
  expect(await plan('db/.results/')).toMatchObject({ changes: [], leased: 5 })

  const planned = await plan('db/')
  expect(summarize(planned)).toEqual([
    'delete db/.results/added',
    'change db/.results/changed',
    'create db/.results/deleted',
    'delete db/.results/reused',
  ])
  await putResults(client, { 'after the preview': 'new' })
  await planned.apply()
  const old = '{"result":"old"}'
  expect(await read('db/')).toEqual({
    'db/.results/changed': old,
    'db/.results/deleted': old,
    'db/.results/same': old,
  })
  const { lease } = (await client.get('db/.results/deleted'))!
  expect((await client.leases.get(lease))?.ttl).toBeGreaterThanOrEqual(600)
  expect((await plan('db/')).changes).toEqual([])
})

test('a restore completes although an idempotency result expires before each write', async () => {
  const { client, plan, read } = await withSaved({ 'db/.catalog': CATALOG })
  const leases: bigint[] = []
  for (let at = 0; at < 20; at++) leases.push(await putResults(client, { [at]: 'new' }))
  const planned = await plan('db/')
  const txn = client.txn.bind(client)
  vi.spyOn(client, 'txn').mockImplementation(async (request) => {
    await client.leases.revoke(leases.pop()!)
    return await txn(request)
  })
  await planned.apply()
  expect(await read('db/')).toEqual({ 'db/.catalog': CATALOG })
})

test('leased keys that only have the name of an idempotency result are skipped', async () => {
  const { client, plan } = await withSaved({})
  await client.put('a/.results/1', 'text', { lease: await client.leases.grant(600) })
  expect(await plan('a/')).toMatchObject({ changes: [], leased: 1 })
})

test('the plan lists the schedules that have made progress since the restore point', async () => {
  const [earlier, later] = [1, 2].map((day) => `2026-12-0${day}T00:00:00.000Z passed 7`)
  const cursors = (names: string[], value = '') => names.map((name) => [`${name}.cursor`, value])
  const { server, client, plan } = await withSaved(
    Object.fromEntries(cursors(['a/idle', 'a/old', 'idle', 'old'], earlier)),
  )
  for (const [key = '', value = ''] of cursors(['a/old', 'a/new', 'old', 'new'], later))
    await client.put(key, value)
  await client.put('a/other.cursor', 'not a schedule')
  const inside = [
    { name: 'a/new', effect: 'reset' },
    { name: 'a/old', effect: 'rewound' },
  ]
  const kept = (...names: string[]) => names.map((name) => ({ name, effect: 'kept' }))
  expect((await plan('a/')).schedules).toEqual([...inside, ...kept('new', 'old')])
  expect((await plan('unchanged/')).schedules).toEqual([])

  // A user who can read only the prefix learns of the other schedules from the backup.
  for (const name of ['root', 'app']) {
    await client.users.add({ name, password: 'secret' })
    await client.roles.add(name)
    await client.users.grantRole({ user: name, role: name })
  }
  await client.roles.grantPermission('app', { keys: { prefix: 'a/' }, access: 'read' })
  await client.auth.enable()
  const limited = await plan('a/', server.connect({ user: { name: 'app', password: 'secret' } }))
  expect(limited.schedules).toEqual([...inside, ...kept('idle', 'old')])
})
