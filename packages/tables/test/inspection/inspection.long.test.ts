/** Tests the console's inspection and editing API, which works without table definitions. */
import { once } from 'node:events'
import { until } from '@coracle/tooling-test-support'
import { describe, expect, test } from 'vitest'
import { changeJobs, writeRow } from '../../src/edits.ts'
import { type Key, queue, table, typed } from '../../src/index.ts'
import { fetchContents } from '../../src/inspection/contents.ts'
import { fetchDeadIds, fetchJobs, fetchOldest } from '../../src/inspection/jobs.ts'
import { Reader } from '../../src/inspection/reader.ts'
import { fetchRows, type RowQuery } from '../../src/inspection/rows.ts'
import { range, toCode, useServer } from '../support/server.ts'

const server = useServer()
const TABLES = {
  users: table({
    key: typed<Key>(),
    indexes: {
      byMail: { on: [{ path: ['contact', 'mail'], lowerCase: true }], unique: true },
      byTag: { on: [{ path: ['tags'], each: true }] },
    },
    expiresAt: 'until',
  }),
  notes: table<unknown, Key>(),
  jobs: queue<number>(),
}

const read = (): Reader => new Reader(server.etcd, 'db/')
const user = (mail: string, ...tags: string[]) => ({ contact: { mail }, tags })
const find = (query: Partial<RowQuery>) =>
  fetchRows(read(), { table: 'users', values: [], ...query })
const findKeys = async (query: Partial<RowQuery>) => (await find(query)).rows.map(({ key }) => key)

async function open() {
  const db = server.open(TABLES)
  await db.transaction(({ users }) => {
    users.put('ada', user('Ada@example.com', 'a', 'b'))
    users.put('bob', user('bob@example.com', 'b'))
  })
  return db
}

/** Calls `writeRow`. The expected revision defaults to the row's current revision. */
async function edit(key: string, row: object | string | null, modRevision?: number) {
  modRevision ??= (await server.etcd.get(`db/users/${key}`))?.modRevision ?? 0
  const text = typeof row === 'object' && row !== null ? JSON.stringify(row) : row
  const value = text === null ? null : Buffer.from(text)
  await writeRow(server.etcd, 'db/', { table: 'users', key, value, modRevision })
}

describe('writeRow', () => {
  test('writeRow updates unique, multi-valued and expiry indexes', async () => {
    const db = await open()
    await edit('ada', { ...user('New@example.com', 'c'), until: '2999-01-01T00:00:00Z' })
    await edit('eve', user('ada@example.com', 'b'))
    await edit('bob', null)
    for (const name of ['byMail', 'byTag', '_expiry'])
      expect(await db.checkIndex(`users.${name}`)).toMatchObject({ missing: 0, stale: 0 })
    expect((await db.read(({ users }) => users.byMail.get('new@example.com')))?.key).toBe('ada')
    expect(await toCode(edit('eve', user('NEW@example.com')))).toBe('UNIQUE_VIOLATION')
  })

  test('writeRow stores the JSON verbatim, apart from whitespace', async () => {
    await open()
    const stored = String.raw`{"b":9007199254740993,"2":1.50,"__proto__":"a \" \u00e9\ud800"}`
    await edit('ada', stored.replaceAll(',"', ',\n  "'))
    expect((await server.etcd.get('db/users/ada'))?.text).toBe(stored)
  })

  test.each(['{', '{"n":1e999}', '{"until":"tomorrow"}'])(
    'writeRow rejects an invalid row (%s)',
    async (text) => {
      await open()
      expect(await toCode(edit('ada', text))).toBe('TypeError')
    },
  )

  test.each([
    [{ contact: { mail: ['a@example.com'] } }, 'reaches an array'],
    [{ contact: { mail: { to: 'a@example.com' } } }, 'ends at an object'],
    [{ tags: [{ name: 'a' }] }, 'ends at an object'],
  ])('writeRow rejects a row that does not fit an index, as put does (%j)', async (row, reason) => {
    const db = await open()
    await expect(db.transaction(({ users }) => users.put('ada', row))).rejects.toThrow(reason)
    await expect(edit('ada', row)).rejects.toThrow(reason)
    expect(await db.read(({ users }) => users.get('ada'))).toEqual(
      user('Ada@example.com', 'a', 'b'),
    )
  })

  test('writeRow explains how to make a database without metadata editable', async () => {
    await server.etcd.put('db/users/ada', '{}')
    const catalog = '{"format":1,"indexes":[]}'
    await expect(edit('ada', { n: 1 })).rejects.toThrow(`db/.catalog with the value ${catalog}`)
    await server.etcd.put('db/.catalog', catalog)
    await edit('ada', { n: 1 })
    expect(await server.open(TABLES).read(({ users }) => users.get('ada'))).toEqual({ n: 1 })
  })

  test('writeRow rejects a new numeric key outside the safe integer range', async () => {
    await open()
    const key = JSON.parse('["acme", 9007199254740993]') as Key
    const row = { table: 'users', key, value: Buffer.from('{}'), modRevision: 0 }
    await expect(writeRow(server.etcd, 'db/', row)).rejects.toThrow('write it as a string')
  })

  test('rejects an edit based on a stale revision', async () => {
    const db = await open()
    const { modRevision } = (await server.etcd.get('db/users/ada'))!
    await db.transaction(({ users }) => users.put('ada', user('theirs@example.com')))
    for (const [row, shown] of [
      [{}, modRevision],
      [null, modRevision],
      [{}, 0],
    ] as const)
      expect(await toCode(edit('ada', row, shown))).toBe('ConflictError')
  })

  test.each([
    ['"computed"', (text: string) => text.replace('"each"', '"computed"')],
    ['"sparse"', (text: string) => text.replace('"ready"', '"sparse":true,"ready"')],
    ['"views"', (text: string) => text.replace('"features":[', '"features":["views"')],
    ['not a catalog', (text: string) => text.replace('"format":2', '"format":3')],
    ['users.byTag has entries', (text: string) => text.replace('byTag', 'other')],
    ['put-back', () => '{"format":"put-back"}'],
  ])(
    'rejects an edit if the catalog is unsupported or inconsistent (%s)',
    async (reason, change) => {
      await (await open()).close()
      await server.etcd.put('db/.catalog', change((await server.etcd.get('db/.catalog'))!.text))
      await expect(edit('ada', {})).rejects.toThrow(reason)
    },
  )

  test('rejects a row edit that targets a queue or uses the wrong database prefix', async () => {
    const db = server.open(TABLES)
    await db.transaction(({ jobs }) => jobs.add(1))
    const row = { key: 'users/eve', value: Buffer.from('{}'), modRevision: 0 }
    await expect(writeRow(server.etcd, 'db/', { ...row, table: 'jobs' })).rejects.toThrow(
      'no table',
    )
    await server.etcd.put('apps/db/.catalog', '{"format":1,"indexes":[]}')
    await expect(writeRow(server.etcd, 'apps/', { ...row, table: 'db' })).rejects.toThrow(
      'no database metadata',
    )
  })
})

describe('fetchRows', () => {
  test('fetchRows matches search terms against both numeric and string keys', async () => {
    const db = await open()
    await db.transaction(({ notes }) => {
      for (const key of [7, '7', '8', 'a', 'ab', ['t', 1], ['t', 'xy']]) notes.put(key, 0)
    })
    const byKey = (...values: string[]) => findKeys({ table: 'notes', values })
    expect(await byKey('7')).toEqual([7])
    expect(await byKey('"7"')).toEqual(['7'])
    expect(await byKey('8')).toEqual(['8'])
    expect(await byKey('a')).toEqual(['a'])
    expect(await byKey('t', '1')).toEqual([['t', 1]])
    expect(await byKey('t', 'x')).toEqual([['t', 'xy']])
    expect(await findKeys({ index: 'byTag', values: ['b'], reverse: true })).toEqual(['bob', 'ada'])
    expect(await find({ index: 'byMail', values: ['AD'] })).toMatchObject({
      count: 1,
      isByBeginning: true,
    })
  })

  test.each([false, true])(
    'fetchRows paginates by row count and byte size (reverse: %s)',
    async (reverse) => {
      const db = await open()
      await db.transaction(({ notes }) => range(70).forEach((key) => notes.put(key, '')))
      for (const key of [12, 13])
        await db.transaction(({ notes }) => notes.put(key, 'x'.repeat(600_000)))
      const pages: unknown[][] = []
      for (let after: Uint8Array | null | undefined; after !== null;) {
        const page = await find({ table: 'notes', reverse, after })
        expect(page.count).toBe(70)
        pages.push(page.rows.map(({ key }) => key))
        after = page.next
      }
      expect(pages.map(({ length }) => length)).toEqual(reverse ? [50, 10, 10] : [20, 50])
      expect(pages.flat()).toEqual(reverse ? range(70).reverse() : range(70))
    },
  )

  test('finds rows by expiry time, given as an ISO string or milliseconds', async () => {
    await open()
    await edit('ada', { until: '2999-01-01T00:00:00Z' })
    for (const time of ['2999-01-01T01:00+01:00', `${Date.UTC(2999, 0)}`])
      expect(await findKeys({ index: '_expiry', values: [time] })).toEqual(['ada'])
  })

  test('fetchRows flags expired rows, corrupt rows and stale index entries', async () => {
    await (await open()).close()
    await server.etcd.put('db/users/ada', '{"until":1}')
    await server.etcd.put('db/users/bob', '{')
    await server.etcd.put(Buffer.from('db/users/x\xff', 'latin1'), '{}')
    await server.etcd.put('db/users.byMail/x', 'no key')
    const listFlaws = async (index?: string) => (await find({ index })).rows.map(({ flaw }) => flaw)
    expect(await listFlaws()).toEqual(['expired', 'damaged', 'damaged'])
    expect(await listFlaws('byMail')).toEqual(['stale', 'stale', 'stale'])
    expect((await fetchContents(read())).tables).toMatchObject([{ name: 'users', rows: 3 }])
  })
})

describe('job inspection', () => {
  const list = async (state: 'waiting' | 'running' | 'dead') =>
    (await fetchJobs(read(), { queue: 'jobs', state })).jobs.map(({ job }) => job!)

  async function kill(db: Awaited<ReturnType<typeof open>>, dead: number): Promise<void> {
    const stop = new AbortController()
    const working = db.work('jobs', () => Promise.reject(new Error('no')), {
      maxAttempts: 1,
      signal: stop.signal,
    })
    await until(async () => (await list('dead')).length === dead)
    stop.abort()
    await working
  }

  test('lists running and waiting jobs separately', async () => {
    const db = await open()
    await db.transaction(({ jobs }) => jobs.add(0, { delayMs: -900_000 }))
    const working = db.work('jobs', (_, { signal }) => once(signal, 'abort'))
    await until(async () => (await list('running')).length === 1)
    await db.transaction(({ jobs }) => {
      jobs.add(1, { group: 'a', delayMs: -100_000 })
      jobs.add(2, { group: 'b', delayMs: -300_000 })
      jobs.add(3, { delayMs: -200_000 })
    })
    const waiting = await list('waiting')
    expect(waiting.map(({ payload }) => payload)).toEqual([1, 2, 3])
    expect(await fetchOldest(read(), 'jobs')).toEqual({ dueAt: waiting[1]!.dueAt, isExact: true })
    const all = [...waiting, ...(await list('running'))].map((job) => ({
      verb: 'cancel' as const,
      ...job,
    }))
    expect(await changeJobs(server.etcd, 'db/', 'jobs', all)).toBe(3)
    expect((await fetchContents(read())).queues).toEqual([
      { name: 'jobs', waiting: 0, running: 1, dead: 0 },
    ])
    await Promise.all([db.close(), working])
  })

  test('a corrupt job can be discarded but not retried', async () => {
    const db = await open()
    await db.transaction(({ jobs }) => jobs.add(1))
    await kill(db, 1)
    const { revision } = await server.etcd.put('db/jobs.dead/0', '{"id":7}')
    const { ids } = await fetchDeadIds(read(), { queue: 'jobs', revision })
    for (const verb of ['retry', 'discard'] as const) {
      const changes = ids.map((id) => ({ verb, id }))
      expect(await changeJobs(server.etcd, 'db/', 'jobs', changes)).toBe(1)
    }
    expect((await fetchContents(read())).queues).toMatchObject([{ waiting: 1, dead: 0 }])
  })

  test('a bulk retry skips jobs that were dead-lettered after it started', async () => {
    const db = await open()
    await db.transaction(({ jobs }) => jobs.add(1, { key: 'k', group: 'g' }))
    await kill(db, 1)
    const { revision } = await server.etcd.range('db/')
    await db.transaction(({ jobs }) => jobs.add(2))
    await kill(db, 2)
    const { ids } = await fetchDeadIds(read(), { queue: 'jobs', revision })
    const retries = ids.map((id) => ({ verb: 'retry' as const, id }))
    expect(await changeJobs(server.etcd, 'db/', 'jobs', retries)).toBe(1)
    expect(await changeJobs(server.etcd, 'db/', 'jobs', retries)).toBe(0)
    expect(await db.transaction(({ jobs }) => jobs.add(3, { key: 'k' }))).toBe(ids[0])
    await kill(db, 2)
  })
})
