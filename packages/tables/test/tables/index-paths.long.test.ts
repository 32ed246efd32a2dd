/** Tests index paths that do not match the rows of an untyped table. */
import { expect, test } from 'vitest'
import { table } from '../../src/index.ts'
import { startBench } from '../support/virtual.ts'

const declare = (field: string | { path: string[] }) => ({
  rows: table({ indexes: { by: { on: [field], unique: true } } }),
})

test.each([
  [{ path: ['a.b'] }, { a: { b: 1 } }, 'contains a dot'],
  [{ path: ['a.b'], each: true }, { a: [{ b: 1 }] }, 'contains a dot'],
  ['a', { a: [1] }, 'each: true'],
  [{ path: ['a', 'b'] }, { a: [{ b: 1 }] }, 'each: true'],
  [{ path: ['a'], each: true }, { a: [{ b: 1 }] }, 'ends at an object'],
])(
  "detects an index path that does not match the row's structure (path: %j, row: %j)",
  async (field, row, text) => {
    const { open } = await startBench()
    const db = open(declare(field))
    await expect(db.transaction(({ rows }) => rows.put('k', row))).rejects.toThrow(text)
    await open({ rows: table() }).transaction(({ rows }) => rows.put('k', row))
    await open({ rows: table() }).dropIndex('rows.by')
    await expect(open(declare(field)).ready()).rejects.toThrow(text)
  },
)

test('can index a field whose name contains a dot', async () => {
  const db = (await startBench()).open(declare({ path: ['a.b'] }))
  await db.transaction(({ rows }) =>
    [{ 'a.b': 1 }, { 'a.b': null }, { a: 1 }, {}].forEach((row, at) => rows.put(`${at}`, row)),
  )
  expect(await db.read(({ rows }) => rows.by.count())).toBe(1)
})
