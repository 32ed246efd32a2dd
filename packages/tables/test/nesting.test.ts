/** Tests implicit nesting, where calls made inside a callback join its transaction. */
import { setImmediate } from 'node:timers/promises'
import { until } from '@coracle/tooling-test-support'
import { expect, test } from 'vitest'
import { deferred } from '../src/base/waiting.ts'
import { database, queue, table, TablesError } from '../src/index.ts'
import { range, toCode, useServer } from './support.ts'

const server = useServer()
const TABLES = {
  counts: table<number>(),
  users: table({ indexes: { byMail: { on: ['mail'], unique: true } } }),
  jobs: queue<string>(),
}

function open() {
  const db = server.open(TABLES)
  return {
    db,
    read: (key: string) => db.read(({ counts }) => counts.get(key)),
    add: (key: string, by = 1) =>
      db.transaction(async ({ counts }) => counts.put(key, ((await counts.get(key)) ?? 0) + by)),
    all: async () =>
      Object.fromEntries(
        (await db.read(({ counts }) => counts.list())).map(({ key, value }) => [key, value]),
      ),
  }
}

test('what a helper reads is validated, so the last oar is sold once', async () => {
  const shops = [open(), open()]
  await shops[0]!.add('oars')
  await Promise.all(
    range(10).map((at) => {
      const { db, read, add } = shops[at % 2]!
      return db.transaction(async ({ counts }) => {
        if ((await read('oars')) === 0) return
        counts.put('oars', 0)
        await add('sold')
      })
    }),
  )
  expect(await shops[0]!.all()).toEqual({ oars: 0, sold: 1 })
})

test('a helper and its body see the writes of each other, and none is committed if the body throws', async () => {
  const { db, read, add, all } = open()
  const seen: unknown[] = []
  const call = db.transaction(async ({ counts }) => {
    counts.put('a', 1)
    await add('a')
    seen.push(await read('a'), await counts.get('a'))
    throw new Error('no')
  })
  await expect(call).rejects.toThrow('no')
  expect([seen, await all()]).toEqual([[2, 2], {}])
})

test('a nested throw undoes only its own writes, also those through the tables of its parent', async () => {
  const { db, add, all } = open()
  await db.transaction(async (outer) => {
    outer.counts.put('before', 1)
    const failing = db.transaction(async ({ counts }) => {
      counts.put('before', 2)
      outer.counts.put('through', (await outer.counts.get('before'))!)
      await add('deeper')
      throw new Error('no')
    })
    await expect(failing).rejects.toThrow('no')
    await add('after')
  })
  expect(await all()).toEqual({ before: 1, after: 1 })
})

test('a nested transaction is told of its own duplicate', async () => {
  const { db } = open()
  const register = (key: string) =>
    toCode(db.transaction(({ users }) => users.put(key, { mail: 'x' })))
  expect(await db.transaction(async () => [await register('a'), await register('b')])).toEqual([
    'resolved',
    'UNIQUE_VIOLATION',
  ])
  expect(await db.read(({ users }) => users.byMail.list())).toMatchObject([{ key: 'a' }])
})

test('helpers that run side by side lose no update, and each runs twice at most', async () => {
  const { db, all } = open()
  let runs = 0
  const add = (key: string) =>
    db.transaction(
      async ({ counts }) => (runs++, counts.put(key, ((await counts.get(key)) ?? 0) + 1)),
    )
  await db.transaction(
    () => ((runs = 0), Promise.all([...range(50).map(() => add('a')), add('b')])),
  )
  expect([await all(), runs]).toEqual([{ a: 50, b: 1 }, 100])
})

test('helpers on different rows run once, also with lists and unique indexes', async () => {
  const { db } = open()
  let runs = 0
  const register = (mail: string) =>
    db.transaction(async ({ users, counts }) => {
      runs++
      const [known] = await Promise.all([users.byMail.get(mail), counts.list()])
      if (known === undefined) users.put(`${mail} ${runs}`, { mail })
    })
  await db.transaction(() => ((runs = 0), Promise.all(['a', 'b', 'c', 'a'].map(register))))
  expect([runs, (await db.read(({ users }) => users.list())).length]).toEqual([5, 3])
})

test('two helpers can swap unique values', async () => {
  const { db } = open()
  const setMail = (key: string, mail: string) =>
    db.transaction(({ users }) => users.put(key, { mail }))
  await Promise.all([setMail('a', 'x'), setMail('b', 'y')])
  await db.transaction(() => setMail('a', 'y').then(() => setMail('b', 'x')))
  expect(await db.read(({ users }) => users.byMail.get('x'))).toMatchObject({ key: 'b' })
})

test.for([
  ['throws', () => Promise.reject(new Error('sold out'))],
  [
    'throws after a read',
    ({ read }) => read('a').then(() => Promise.reject(new Error('sold out'))),
  ],
] satisfies [string, (helpers: ReturnType<typeof open>) => unknown][])(
  'a helper of two steps commits none if its sibling %s',
  async ([, sibling]) => {
    const helpers = open()
    const { db, add, all } = helpers
    let selling: Promise<void> | undefined
    const call = db.transaction(() => {
      selling = add('stock', -1).then(() => add('sold'))
      return Promise.all([selling, sibling(helpers)])
    })
    await expect(call).rejects.toThrow('sold out')
    await Promise.allSettled([selling])
    expect(await all()).toEqual({})
  },
)

test('a helper that is not awaited does not commit by itself after its first read', async () => {
  const { db, read, add, all } = open()
  let crediting: Promise<string> | undefined
  const transfer = db.transaction(({ counts }) => {
    counts.put('from', -1)
    crediting = toCode(read('to').then(() => add('to')))
  })
  expect([await toCode(transfer), await crediting, await all()]).toEqual([
    'TypeError',
    'TypeError',
    {},
  ])
})

test('a slow helper commits once if its body is cut short and runs again', async () => {
  const { db, add, all } = open()
  const rerun = deferred()
  const helpers: Promise<void>[] = []
  await db.ready()
  await server.etcd.delete('db/.catalog')
  await db.transaction(({ users }) => {
    if (helpers.push(rerun.promise.then(() => add('a'))) > 1) rerun.resolve()
    return Promise.all([helpers.at(-1), users.byMail.get('x')])
  })
  await Promise.allSettled(helpers)
  expect([helpers.length, await all()]).toEqual([2, { a: 1 }])
})

test('with nested: false, a call is its own inside a body', async () => {
  const { db, all } = open()
  const own = { nested: false }
  const frozen: Error = Object.freeze(new TablesError('BUSY', 'of its own'))
  const call = db.transaction(async ({ counts }) => {
    counts.put('a', 1)
    const seen = await db.read((tables) => tables.counts.list(), own)
    await db.transaction((tables) => tables.counts.put('seen', seen.length), own)
    throw frozen
  })
  await expect(call).rejects.toThrow('of its own')
  expect(await all()).toEqual({ seen: 0 })
})

test('a nested call has its own idempotency key, signal and timeout', async () => {
  const { db, all } = open()
  const once = () => db.transaction(({ jobs }) => jobs.add('job'), { idempotencyKey: 'k' })
  const hang = (options: object) =>
    toCode(db.transaction(({ counts }) => new Promise(() => counts.put('a', 1)), options))
  const [id, ...codes] = await db.transaction(async () => [
    await once(),
    await hang({ timeoutMs: 1 }),
    await hang({ signal: AbortSignal.timeout(1) }),
  ])
  expect([await once(), codes, await all()]).toEqual([id, ['TIMEOUT', 23], {}])
})

test('a call that begins after the body has ended is its own', async () => {
  const { db, add, all } = open()
  const gate = deferred()
  let later: Promise<void> | undefined
  const call = db.transaction(() => {
    later = gate.promise.then(() => add('later'))
    throw new Error('no')
  })
  await expect(call).rejects.toThrow('no')
  gate.resolve()
  await later
  expect(await all()).toEqual({ later: 1 })
})

test('another database, and a transaction inside a query, stay on their own', async () => {
  const { db, read, add } = open()
  await using other = database(server.etcd, { prefix: 'other/', tables: TABLES })
  const call = db.transaction(async () => {
    await other.transaction(({ counts }) => counts.put('a', 1))
    throw new Error('no')
  })
  await expect(call).rejects.toThrow('no')
  expect(await other.read(({ counts }) => counts.get('a'))).toBe(1)
  expect(await db.read(async () => [await read('a'), await add('a'), await read('a')])).toEqual([
    undefined,
    undefined,
    1,
  ])
})

test('a live query follows what its helpers read', async () => {
  const { db, read, add } = open()
  const results = db.watch(() => read('a'))[Symbol.asyncIterator]()
  await results.next()
  await add('a')
  expect((await results.next()).value).toBe(1)
})

test('a finish inside a transaction that fails has not finished its job', async () => {
  const { db, all } = open()
  await db.transaction(({ jobs }) => jobs.add('job'))
  const working = db.work(
    'jobs',
    (_, { attempt, finish }) =>
      db.transaction(async () => {
        await finish(({ counts }) => counts.put('attempt', attempt))
        if (attempt === 1) throw new Error('not yet')
      }),
    { backoffMs: 0 },
  )
  await until(async () => (await db.read(({ jobs }) => jobs.list())).length === 0)
  expect(await all()).toEqual({ attempt: 2 })
  await Promise.all([db.close(), working])
})

type Tables = Parameters<Parameters<ReturnType<typeof open>['db']['transaction']>[0]>[0]

test.for<[string, (tables: Tables, helpers: ReturnType<typeof open>) => unknown]>([
  ['an index', ({ users }) => users.byMail.get('x')],
  ['the list of an index', ({ users }) => users.byMail.list()],
  ['a list', ({ counts }) => counts.list()],
  ['a queue', ({ jobs }) => jobs.discard('none')],
  ['a nested query', (_, { read }) => read('a')],
  ['a nested transaction', (_, { add }) => add('a')],
  [
    'many promises',
    async () => {
      for (const _ of range(1_000)) await Promise.resolve()
    },
  ],
  ['a turn of the event loop', () => setImmediate()],
])('a helper that is not awaited is refused if it begins with %s', async ([, begin]) => {
  const helpers = open()
  const transfer = helpers.db.transaction((tables) => {
    const credit = async (): Promise<void> => {
      await begin(tables, helpers)
      tables.counts.put('to', 1)
    }
    tables.counts.put('from', -1)
    credit().catch(() => {})
  })
  await expect(transfer).rejects.toThrow('await all that it starts')
  expect(await helpers.all()).toEqual({})
})

test('a nested transaction that is not awaited is a part of the commit if it has written in time', async () => {
  const { db, all } = open()
  await db.transaction(() => {
    db.transaction(({ counts }) => counts.put('audit', 1)).catch(expect.unreachable)
  })
  const failing = db.transaction(({ counts }) => {
    counts.put('from', -1)
    db.transaction(() => setImmediate().then(() => Promise.reject(new Error('no')))).catch(() => {})
  })
  await expect(failing).rejects.toMatchObject({ cause: { message: 'no' } })
  expect(await all()).toEqual({ audit: 1 })
})
