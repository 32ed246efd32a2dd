/** Checks that code written for release 0.3 still compiles. Regressions show up as type errors. */
import { expectTypeOf, test } from 'vitest'
import {
  type Database,
  type Definitions,
  queue,
  table,
  type Transaction,
  type View,
} from '../src/index.ts'
import { useServer } from './support/server.ts'

const server = useServer()
const tables = { rows: table<number>(), jobs: queue<string>() }

const passDatabase = <Tables extends Definitions>(db: Database<Tables>) => db
const passTransaction = <Tables extends Definitions>(all: Transaction<Tables>) => all
const passView = <Tables extends Definitions>(all: View<Tables>) => all

test('infers table types through generic functions', async () => {
  const db = server.open(tables)
  const rows = [
    await passDatabase(db).read((all) => all.rows.get('a')),
    await db.transaction((all) => passTransaction(all).rows.get('a')),
    await db.read((all) => passView(all).rows.get('a')),
  ]
  expectTypeOf(rows).toEqualTypeOf<(number | undefined)[]>()
})

test("the callback argument's type has only the tables and queues as properties", async () => {
  await server.open(tables).transaction((all) => {
    expectTypeOf<keyof typeof all>().toEqualTypeOf<'rows' | 'jobs'>()
    expectTypeOf(all).toExtend<Record<string, unknown>>()
  })
})
