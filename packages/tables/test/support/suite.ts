/** Shared test suite for all server types. Each test uses its own prefix under `app/`. */
import type { EtcdClient } from '@coracle/etcd-client'
import type { Cluster } from '@coracle/test-fixtures/targets'
import { until } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest'
import {
  database,
  type DatabaseOptions,
  type Definitions,
  queue,
  table,
  typed,
} from '../../src/index.ts'
import { pretendFull } from '@coracle/test-fixtures/tables'

type Server = Pick<Cluster, 'connect' | typeof Symbol.asyncDispose>

interface Seat {
  readonly buyer: string
  readonly price?: number
  readonly code?: string
}

const TABLES = {
  seats: table({
    schema: typed<Seat>(),
    indexes: { byBuyer: { on: ['buyer', 'price'] }, byCode: { on: ['code'], unique: true } },
  }),
  counts: table<number>(),
  mails: queue<string>(),
}

const ROOT = { name: 'root', password: 'secret' }
const APP = { name: 'app', password: 'secret' }

async function restrictToPrefix(admin: EtcdClient): Promise<void> {
  for (const user of [ROOT, APP]) {
    await admin.users.add(user)
    await admin.roles.add(user.name)
    await admin.users.grantRole({ user: user.name, role: user.name })
  }
  await admin.roles.grantPermission('app', { keys: { prefix: 'app/' }, access: 'readwrite' })
  await admin.auth.enable()
}

function times<Result>(count: number, action: (at: number) => Promise<Result>): Promise<Result[]> {
  return Promise.all(Array.from({ length: count }, (_, at) => action(at)))
}

const keysOf = (entries: readonly { key: unknown }[]): unknown[] => entries.map(({ key }) => key)

/** Runs against a server with default limits, as a user restricted to one prefix. */
export function testTables(start: () => Promise<Server>): void {
  let cluster: Server
  let prefix: string
  let reported: string[]
  let tests = 0

  beforeAll(async () => void (cluster = await start()))
  afterAll(() => cluster[Symbol.asyncDispose]())
  beforeEach(async () => {
    if (tests === 0) await restrictToPrefix(cluster.connect())
    prefix = `app/${tests++}/`
    reported = []
  })

  const connect = (): EtcdClient => cluster.connect({ user: APP })

  function openWith<Tables extends Definitions>(
    tables: Tables,
    options: Partial<DatabaseOptions> = {},
    etcd = connect(),
  ) {
    const db = database(etcd, {
      prefix,
      onError: ({ message }) => reported.push(message),
      ...options,
      tables,
    })
    onTestFinished(db.close)
    return db
  }

  const open = (options?: Partial<DatabaseOptions>, etcd?: EtcdClient) =>
    openWith(TABLES, options, etcd)

  test('stores rows and index entries as JSON under human-readable keys', async () => {
    await open().transaction(({ seats }) =>
      seats.put('A 1', { buyer: 'ada@example.com', price: 9.5, code: 'x' }),
    )
    const { pairs } = await connect().range({ prefix: `${prefix}s` })
    expect(pairs.map(({ keyText, text }) => [keyText.slice(prefix.length), text])).toEqual([
      ['seats.byBuyer/ada@example.com #a9.5 A%201', '"A 1"'],
      ['seats.byCode/x', '"A 1"'],
      ['seats/A%201', '{"buyer":"ada@example.com","price":9.5,"code":"x"}'],
    ])
  })

  test("rethrows a callback's error without affecting other transactions in the batch", async () => {
    const db = open()
    const error = new Error('taken')
    const outcomes = await Promise.allSettled(
      ['a', 'b', 'c'].map((key) =>
        db.transaction(({ counts, mails }) => {
          counts.put(key, 1)
          mails.add(key)
          if (key === 'b') throw error
        }),
      ),
    )
    expect((outcomes[1] as PromiseRejectedResult).reason).toBe(error)
    expect(keysOf(await db.read(({ counts }) => counts.list()))).toEqual(['a', 'c'])
    expect((await db.read(({ mails }) => mails.list())).map(({ payload }) => payload)).toEqual([
      'a',
      'c',
    ])
  })

  test('concurrent increments from three processes are not lost', async () => {
    const dbs = [open(), open(), open()]
    const seen = await times(90, (at) =>
      dbs[at % 3]!.transaction(async ({ counts }) => {
        const count = (await counts.get('n')) ?? 0
        if (at % 10 === 0) await new Promise((resolve) => setTimeout(resolve, 2))
        counts.put('n', count + 1)
        return count
      }),
    )
    expect(new Set(seen).size).toBe(90)
    for (const db of dbs) await db.close()
    expect((await connect().range({ prefix: `${prefix}.locks/` })).count).toBe(0)
    expect((await connect().range({ prefix: `${prefix}.sessions/` })).count).toBe(0)
    expect(reported).toEqual([])
  })

  test("splits batches to fit the server's request limits", async () => {
    const db = open()
    const big = { buyer: 'x'.repeat(600_000) }
    await times(300, (at) => db.transaction(({ counts }) => counts.put(`k${at}`, at)))
    await times(4, (at) => db.transaction(({ seats }) => seats.put(`k${at}`, big)))
    const writeMany = (count: number) =>
      db.transaction(({ counts }) => times(count, async (at) => counts.put(`k${at}`, 0)))
    await writeMany(127)
    await expect(writeMany(128)).rejects.toMatchObject({
      code: 'TOO_LARGE',
      message: expect.stringContaining('maxTxnOps is 128'),
    })
    await expect(
      db.transaction(({ seats }) => times(3, async (at) => seats.put(`k${at}`, big))),
    ).rejects.toThrow('maxRequestBytes is 1572864')
    // Rows read by a list or a read-only transaction do not count towards the commit size limit.
    await db.transaction(async ({ counts }) => counts.put('all', (await counts.list()).length))
    expect(
      await db.transaction(({ counts }) => times(300, (at) => counts.get(`k${at}`))),
    ).toHaveLength(300)
  })

  test('an oversized transaction does not fail the other transactions in its batch', async () => {
    const db = open({ limits: { maxTxnOps: 1_000 } })
    const outcomes = await Promise.allSettled(
      [100, 200, 100].map((count, which) =>
        db.transaction(({ counts }) => times(count, async (at) => counts.put(`${which}-${at}`, 0))),
      ),
    )
    expect(outcomes).toMatchObject([
      { status: 'fulfilled' },
      { reason: { code: 'TOO_LARGE' } },
      { status: 'fulfilled' },
    ])
  })

  test('transactions with the same idempotency key commit only once across processes', async () => {
    const results = await times(4, (at) =>
      open().transaction(({ mails }) => ({ at, id: mails.add('hello') }), {
        idempotencyKey: 'order 1',
      }),
    )
    expect(results).toEqual([results[0], results[0], results[0], results[0]])
    expect(await open().read(({ mails }) => mails.list())).toHaveLength(1)
    const { lease } = (await connect().get(`${prefix}.results/order%201`))!
    expect((await connect().leases.get(lease))?.ttl).toBe(86_460)
  })

  test('enforces a unique index across processes', async () => {
    const claims = await Promise.allSettled(
      [0, 1, 2].map((at) =>
        open().transaction(({ seats }) => seats.put(`A${at}`, { buyer: 'ada', code: 'x' })),
      ),
    )
    const refused = {
      status: 'rejected',
      reason: expect.objectContaining({ code: 'UNIQUE_VIOLATION', index: 'seats.byCode' }),
    }
    expect(claims.filter(({ status }) => status === 'rejected')).toEqual([refused, refused])
    const db = open()
    await db.transaction(({ seats }) => seats.put('B', { buyer: 'bob', code: 'y' }))
    await db.transaction(async ({ seats }) => {
      const { key } = (await seats.byCode.get('x'))!
      seats.put('B', { buyer: 'bob', code: 'x' })
      seats.put(key, { buyer: 'ada', code: 'y' })
    })
    expect(
      (await db.read(({ seats }) => seats.byCode.list())).map(({ value }) => value.buyer),
    ).toEqual(['bob', 'ada'])
  })

  test('queries a composite index by prefix and range', async () => {
    const db = open()
    await db.transaction(({ seats }) => {
      for (const price of [100, 9, -1, 20]) seats.put(`p${price}`, { buyer: 'ada', price })
      seats.put('other', { buyer: 'adam', price: 10 })
      seats.put('free', { buyer: 'ada' })
    })
    await db.read(async ({ seats: { byBuyer } }) => {
      expect(keysOf(await byBuyer.list('ada'))).toEqual(['p-1', 'p9', 'p20', 'p100'])
      expect(keysOf(await byBuyer.list('ada', { from: 9, to: 100 }))).toEqual(['p9', 'p20'])
      const [, after] = await byBuyer.list('ada', { reverse: true, limit: 2 })
      expect(keysOf(await byBuyer.list('ada', { reverse: true, after }))).toEqual(['p9', 'p-1'])
    })
  })

  test('builds and drops an index while another process writes to the table', async () => {
    const old = openWith({ seats: table<Seat>() })
    const sell = (at: number, buyer: string) =>
      old.transaction(({ seats }) =>
        seats.put(`s${at}`, { buyer, price: 1, code: `${buyer}${at}` }),
      )
    await times(120, (at) => sell(at, 'ada'))
    const db = open()
    await expect(db.read(({ seats }) => seats.byBuyer.list('ada'))).rejects.toMatchObject({
      code: 'INDEX_NOT_READY',
    })
    for (let at = 0; at < 120; at += 12) await sell(at, 'bob')
    await db.ready()
    await sell(120, 'bob')
    const counts = await db.read(({ seats }) =>
      Promise.all([seats.byBuyer.list('ada'), seats.byBuyer.list('bob'), seats.byCode.list()]),
    )
    expect(counts.map(({ length }) => length)).toEqual([110, 11, 121])
    await old.dropIndex('seats.byBuyer')
    await sell(0, 'eve')
    expect((await connect().range({ prefix: `${prefix}seats.byBuyer/` })).count).toBe(0)
    // The index is rebuilt automatically, because `db` still declares it.
    expect(await db.read(({ seats }) => seats.byBuyer.list('eve'))).toMatchObject([{ key: 's0' }])
    expect(reported).toEqual([expect.stringContaining('seats.byBuyer is missing')])
  })

  test('live queries share a watch and re-run only when their data changes', async () => {
    const etcd = connect()
    let watches = 0
    const watchBatches: EtcdClient['watchBatches'] = (keys, options) => (
      watches++,
      etcd.watchBatches(keys, options)
    )
    const [db, writer] = [open({}, { ...etcd, watchBatches }), open()]
    const follow = (start: string) => {
      const results = db.watch(async ({ counts }) => keysOf(await counts.list({ prefix: start })))
      return results[Symbol.asyncIterator]()
    }
    const [a, b] = [follow('a'), follow('b')]
    expect([(await a.next()).value, (await b.next()).value]).toEqual([[], []])
    const [nextA, nextB] = [a.next(), b.next()]
    await writer.transaction(({ counts }) => counts.put('b1', 1))
    expect((await nextB).value).toEqual(['b1'])
    await writer.transaction(({ counts }) => counts.put('a1', 1))
    expect((await nextA).value).toEqual(['a1'])
    expect(watches).toBe(1)
    await writer.transaction(({ counts }) => counts.delete('b1'))
    expect((await b.next()).value).toEqual([])
    const pending = [a.next(), b.next()]
    await a.return?.()
    await db.close()
    expect(await Promise.all(pending)).toMatchObject([{ done: true }, { done: true }])
  })

  test('multiple workers process each job exactly once', async () => {
    const dbs = [open(), open()]
    await times(30, (at) => dbs[0]!.transaction(({ mails }) => mails.add(`m${at}`)))
    let deliveries = 0
    const working = dbs.map((db) =>
      db.work(
        'mails',
        async (_, { finish }) => {
          deliveries++
          await finish(async ({ counts }) =>
            counts.put('sent', ((await counts.get('sent')) ?? 0) + 1),
          )
        },
        { concurrency: 4 },
      ),
    )
    for await (const { length } of dbs[0]!.watch(({ mails }) => mails.list()))
      if (length === 0) break
    expect([deliveries, await dbs[1]!.read(({ counts }) => counts.get('sent'))]).toEqual([30, 30])
    await Promise.all([...working, ...dbs.map((db) => db.close())])
    expect(reported).toEqual([])
  })

  test('a job keeps its id through delays, retries and the dead-letter queue', async () => {
    const db = open()
    const addedAt = Date.now()
    const id = await db.transaction(
      ({ mails }) => (mails.add('never', { delayMs: 1e9 }), mails.add('soon', { delayMs: 40 })),
    )
    const seen: [string, number][] = []
    const working = db.work(
      'mails',
      (_, delivery) => {
        if (seen.push([delivery.id, delivery.attempt]) <= 3)
          throw new Error(Date.now() - addedAt >= 40 ? 'no mailbox' : 'too early')
      },
      { maxAttempts: 3, backoffMs: 5 },
    )
    await until(() => reported.length === 3)
    expect(reported.map((line) => line.split('mails ')[1])).toEqual([
      'will be retried in 5 ms after attempt 1: no mailbox',
      'will be retried in 10 ms after attempt 2: no mailbox',
      'was moved to the dead-letter queue after attempt 3: no mailbox',
    ])
    expect(await db.read(({ mails }) => mails.listDead())).toEqual([
      { id, payload: 'soon', attempts: 3, error: 'no mailbox', failedAt: expect.any(Number) },
    ])
    expect(
      await db.transaction(async ({ mails }) => [await mails.retry(id), await mails.discard(id)]),
    ).toEqual([true, false])
    await until(() => seen.length === 4)
    expect(seen).toEqual([1, 2, 3, 1].map((attempt) => [id, attempt]))
    await Promise.all([db.close(), working])
  })

  test("redelivers a job when its worker's lease is revoked", async () => {
    const [first, second] = [open(), open()]
    await first.transaction(({ mails }) => mails.add('hello'))
    let resume: (() => void) | undefined
    let late: unknown
    const working = [
      first.work('mails', async (_, { finish }) => {
        await new Promise<void>((resolve) => (resume = resolve))
        late = await finish(({ counts }) => counts.put('first', 1)).catch((error: unknown) => error)
      }),
    ]
    await until(() => resume !== undefined)
    working.push(
      second.work('mails', (_, { attempt, finish }) =>
        finish(({ counts }) => counts.put('second', attempt)),
      ),
    )
    const { pairs } = await connect().range({ prefix: `${prefix}mails.claims/` })
    await connect().leases.revoke(pairs[0]!.lease)
    for await (const count of second.watch(({ counts }) => counts.get('second'))) if (count) break
    resume!()
    await Promise.all([first.close(), ...working.slice(0, 1)])
    expect(late).toMatchObject({ code: 'JOB_LOST' })
    expect(await second.read(({ counts }) => counts.list())).toEqual([{ key: 'second', value: 2 }])
    await Promise.all([second.close(), ...working])
  })

  test('enforces concurrencyPerGroup when workers claim jobs in batches', async () => {
    const dbs = [open(), open()]
    await times(90, (at) =>
      dbs[0]!.transaction(({ mails }) =>
        mails.add(`${at % 3}`, { key: at % 81, group: `${at % 3}` }),
      ),
    )
    expect(await dbs[1]!.read(({ mails }) => mails.count({ group: '1' }))).toBe(27)
    let [started, isOpen] = [0, false]
    const handle = () => (started++, until(() => isOpen))
    const options = { concurrency: 100, concurrencyPerGroup: 25 }
    const working = dbs.map((db) => db.work('mails', handle, options))
    await until(
      async () => (await connect().range({ prefix: `${prefix}mails.groups/` })).count === 0,
    )
    await until(() => started >= 75)
    const { rows } = await dbs[0]!.read(({ mails }) => mails.page({ group: '1' }))
    expect([started, rows.length]).toEqual([75, 2])
    expect(await dbs[0]!.transaction(({ mails }) => mails.cancel(rows[0]!))).toBe(true)
    isOpen = true
    for await (const count of dbs[0]!.watch(({ mails }) => mails.count())) if (count === 0) break
    await Promise.all([...working, ...dbs.map((db) => db.close())])
    expect([started, reported]).toEqual([80, []])
  })

  test('a queue can be emptied while the storage quota is exceeded', async () => {
    const db = open()
    await db.transaction(async ({ mails }) => {
      mails.add('plain')
      await mails.add('special', { key: 1, group: 'a' })
    })
    await using _ = await pretendFull(cluster.connect({ user: ROOT }))
    await db.transaction(async ({ mails }) => {
      for (const job of await mails.list()) await mails.cancel(job)
    })
    expect(await db.read(({ mails }) => mails.count())).toBe(0)
  })

  test('allows deletes but rejects puts while the storage quota is exceeded', async () => {
    const db = open()
    await times(30, (at) =>
      db.transaction(({ seats }) => seats.put(`s${at}`, { buyer: 'ada', code: `c${at}` })),
    )
    await using _ = await pretendFull(cluster.connect({ user: ROOT }))
    const shed = (each: typeof db) =>
      each.transaction(async ({ seats }) => {
        for (const { key } of (await seats.list()).slice(0, 10)) seats.delete(key)
      })
    expect(
      await Promise.allSettled([shed(db), db.transaction(({ counts }) => counts.put('a', 1))]),
    ).toMatchObject([{ status: 'fulfilled' }, { reason: { outcome: 'not-applied' } }])
    // Deleting must also work from a new process, which cannot acquire a lease while the quota is
    // exceeded.
    await shed(open())
    const { pairs } = await connect().range({ prefix: `${prefix}seats` })
    expect(pairs).toHaveLength(2 * 10)
  })

  test('a worker pauses while the database is full and then resumes', async () => {
    const db = open()
    await db.transaction(({ mails }) => mails.add('ada'))
    let full: AsyncDisposable | undefined
    const working = db.work('mails', async (to, { finish }) => {
      full ??= await pretendFull(cluster.connect({ user: ROOT }))
      await finish(({ counts }) => counts.put(to, 1))
    })
    const isWaiting = (): boolean => reported.some((each) => each.includes('until there is space'))
    await Promise.race([until(isWaiting), working])
    await full?.[Symbol.asyncDispose]()
    await until(async () => (await db.read(({ counts }) => counts.get('ada'))) === 1)
    await Promise.all([db.close(), working])
  })

  test('supports counts, pagination, migration and expiry on a table with a multi-valued index', async () => {
    const notes = table({
      key: typed<number>(),
      schema: typed<{ tags: string[]; until?: number }>(),
      indexes: { byTag: { on: [{ path: ['tags'], each: true, lowerCase: true }] } },
      expiresAt: 'until',
    })
    const db = openWith({ notes })
    await times(100, (at) => db.transaction((all) => all.notes.put(at, { tags: ['A', 'b'] })))
    const { next: cursor } = await db.read((all) => all.notes.byTag.page('a', { limit: 70 }))
    const { rows } = await db.read((all) => all.notes.byTag.page('a', { cursor }))
    expect([rows.length, await db.read((all) => all.notes.byTag.count())]).toEqual([30, 200])
    expect(await db.checkIndex('notes.byTag')).toEqual({ stale: 0, missing: 0 })
    await db.close()

    const earlier = openWith({ notes: table<object, number>() })
    await earlier.each('notes', { name: 'end', once: true }, (all, { key, value }) =>
      all.notes.put(key, { ...value, until: Date.UTC(2000, 0) }),
    )
    await using _ = await pretendFull(cluster.connect({ user: ROOT }))
    openWith({ notes })
    await until(async () => (await connect().range({ prefix: `${prefix}notes` })).count === 0)
    expect(reported).toEqual([])
  })

  test('calls fail immediately if the user lacks permission for the database prefix', async () => {
    await expect(
      open({ prefix: 'other/' }).transaction(({ counts }) => counts.put('a', 1)),
    ).rejects.toThrow('permission denied')
  })
}
