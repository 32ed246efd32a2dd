/**
 * Tests that a migration updates each row exactly once. All processes run the migration while a
 * client edits rows. Partway through, the migration lock is deleted and a process may crash.
 */
import { table, typed } from '@coracle/tables'
import { FLEET_PREFIX, type Process, startFleet, stopFleet } from './fleet.ts'
import type { Dependencies } from './service.ts'

const ROWS = 60
const TABLES = {
  rows: table({
    key: typed<number>(),
    schema: typed<{ visits: number; edits: number }>(),
    indexes: { byVisits: { on: ['visits'] } },
  }),
}

type Member = Process<typeof TABLES>

export async function migrateRows(deps: Dependencies): Promise<void> {
  const { world, cluster } = deps
  const { clock, random, below } = world
  world.record('event: a migration', '')
  const fleet = await startFleet(deps, TABLES)
  const [editor, victim] = fleet as [Member, Member]
  for (let first = 0; first < ROWS; first += 20)
    await editor.db.transaction(({ rows }) => {
      for (let key = first; key < first + 20; key++) rows.put(key, { visits: 0, edits: 0 })
    })

  const running = new Set(fleet)
  for (const member of fleet) world.spawn(migrate(member).then(() => running.delete(member)))
  const edits = 8
  const faultAt = below(edits)
  for (let count = 0; count < edits; count++) {
    await edit(editor, below(ROWS))
    await clock.sleep(random.exponential(5))
    if (count !== faultAt) continue
    if (random.chance(0.5)) victim.link.isAlive = false
    // Delete the lock instead of waiting for its lease to expire.
    await cluster.admin.client.delete({ prefix: `${FLEET_PREFIX}.locks/` })
  }
  await world.eventually('the migration finished', () =>
    [...running].every(({ link }) => !link.isAlive),
  )

  await migrate(editor)
  const all = await editor.db.read(({ rows }) => rows.list())
  const wrong = all.find(({ value }) => value.visits !== 1)
  if (wrong !== undefined)
    world.violated('exactly once', `a migration left ${JSON.stringify(wrong)}`)
  if (all.reduce((sum, { value }) => sum + value.edits, 0) !== edits)
    world.violated('serializability', 'a migration overwrote an edit')
  await stopFleet(deps, fleet, ['rows.byVisits'])
}

function migrate({ db }: Member): Promise<number> {
  return db.each('rows', { name: 'visit', once: true }, ({ rows }, { key, value }) =>
    rows.put(key, { ...value, visits: value.visits + 1 }),
  )
}

function edit({ db }: Member, key: number): Promise<void> {
  return db.transaction(async ({ rows }) => {
    const row = await rows.get(key)
    if (row) rows.put(key, { ...row, edits: row.edits + 1 })
  })
}
