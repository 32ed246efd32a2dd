import { expect, test } from 'vitest'
import { table } from '../../src/index.ts'
import { toCode } from '../support/server.ts'
import { startBench } from '../support/virtual.ts'

test("a failed unique index rejects the old code's writes until it is dropped", async () => {
  const { open } = await startBench()
  const old = open({ users: table() })
  const put = (key: string) => toCode(old.transaction(({ users }) => users.put(key, { name: 'x' })))
  for (const key of ['a', 'b']) await put(key)
  const db = open({ users: table({ indexes: { byName: { on: ['name'], unique: true } } }) })
  expect(await toCode(db.ready())).toBe('UNIQUE_VIOLATION')
  await db.close()
  expect(await put('c')).toBe('UNIQUE_VIOLATION')
  await open({}).dropIndex('users.byName')
  expect(await put('c')).toBe('resolved')
})
