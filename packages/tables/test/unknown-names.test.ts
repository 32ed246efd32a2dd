import { expect, test } from 'vitest'
import { queue, table } from '../src/index.ts'
import { useServer } from './support/server.ts'

const server = useServer()

test.each([
  ['get', ['a', { revision: 1 }], 'revision'],
  ['put', ['a', 2, { ttl: 60 }], 'ttl'],
  ['delete', ['a', { limit: 1 }], 'limit'],
] as const)(
  "a table's %s rejects the options of the client and the store",
  async (method, args, name) => {
    const db = server.open({ rows: table() })
    await db.transaction(({ rows }) => rows.put('a', 1))
    await expect(
      db.transaction(async ({ rows }) => await Reflect.apply(rows[method], rows, args)),
    ).rejects.toThrow(`unknown option ${name}`)
    expect(await db.read(({ rows }) => rows.get('a'))).toBe(1)
  },
)

test("a table's methods can be the callbacks of an array", async () => {
  const db = server.open({ rows: table() })
  const found = await db.read(({ rows }) => Promise.all(['a'].map(rows.get.bind(rows))))
  expect(found).toEqual([undefined])
})

test('cancel rejects a key with another name', async () => {
  const db = server.open({ jobs: queue() })
  const target = { key: 'a', group: 'b' }
  await expect(db.transaction(({ jobs }) => jobs.cancel(target))).rejects.toThrow(
    'unknown option group',
  )
})

test('countDead rejects the group that count accepts', async () => {
  const db = server.open({ jobs: queue() })
  await expect(
    db.read(async ({ jobs }) => await Reflect.apply(jobs.countDead, jobs, [{ group: 'a' }])),
  ).rejects.toThrow('unknown option group')
})

test('close rejects an unknown option and stays open, but accepts an event', async () => {
  const db = server.open({ rows: table() })
  await expect(db.close({ timeout: 1 } as object)).rejects.toThrow('did you mean timeoutMs?')
  expect(await db.read(({ rows }) => rows.count())).toBe(0)
  await db.close(new Event('abort') as object)
})
