import { startEmbedded } from '@coracle/embedded'
import { database, table } from '@coracle/tables'
import DataLoader from 'dataloader'

const server = await startEmbedded({ location: './data' })
const db = database(server.client, {
  prefix: 'shop/',
  tables: { stock: table<number>() },
})

const createLoader = (within?: object) =>
  new DataLoader((items: readonly string[]) =>
    db.read(({ stock }) => Promise.all(items.map((item) => stock.get(item))), {
      within,
    }),
  )

const sell = (item: string) =>
  db.transaction(async (tx) => {
    const loader = createLoader(tx)
    const count = await loader.load(item)
    if (!count) return false
    tx.stock.put(item, count - 1)
    loader.clear(item)
    return true
  })

await db.transaction(({ stock }) => stock.put('oar', 1))
const sales = await Promise.all(Array.from({ length: 10 }, () => sell('oar')))
console.log(sales.filter(Boolean).length) // 1

// A per-request loader is rejected inside a transaction.
const perRequest = createLoader()
const error = await db.transaction(() => perRequest.load('oar')).catch((e) => e)
console.log(error.name) // TypeError

await db.close()
await server.close()
