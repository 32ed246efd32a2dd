import { startServer } from '@coracle/etcd-api'
import { expect, test } from 'vitest'
import { database, table } from '../src/index.ts'
import { range, toCode } from './support.ts'

const tables = { rows: table({ indexes: { byCode: { on: ['code'], unique: true } } }) }

test.for([undefined, 'app/'])(
  'a transaction may be as large as the server says, with the namespace %s',
  async (namespace) => {
    await using server = await startServer({ limits: { maxTxnOps: 4_000 } })
    await using db = database(server.connect({ namespace }), { prefix: 'db/', tables })
    const fill = (count: number, shift: number): Promise<void> =>
      db.transaction(({ rows }) =>
        range(count).forEach((at) => rows.put(`r${at + 1_000}`, { code: at + shift })),
      )
    await fill(1_200, 0)
    await fill(1_200, 600)
    await expect(fill(2_000, 5_000)).rejects.toThrow('maxTxnOps is 4000')
    const found = await db.read(({ rows }) => rows.byCode.list())
    expect(found).toEqual(
      range(1_200).map((at) => ({ key: `r${at + 1_000}`, value: { code: at + 600 } })),
    )
  },
)

test('the first row may be as large as the server says, and an option sets a lower limit', async () => {
  await using server = await startServer({ limits: { maxRequestBytes: 3 << 20 } })
  const put = async (limits: { maxRequestBytes?: number }): Promise<string> => {
    await using db = database(server.client, { prefix: 'db/', tables, limits })
    return await toCode(db.transaction(({ rows }) => rows.put('a', 'x'.repeat(2 << 20))))
  }
  expect([await put({}), await put({ maxRequestBytes: 1 << 20 })]).toEqual([
    'resolved',
    'TOO_LARGE',
  ])
})
