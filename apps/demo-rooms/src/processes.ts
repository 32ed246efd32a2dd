/** Adds, drains and refills processes. Each step is safe to retry. */
import { HttpError } from '@coracle/demo-kit'
import type { Catalog, Process } from './catalog.ts'
import type { Forward } from './forward.ts'
import { CATALOG, type Rooms } from './rooms.ts'

const CONCURRENT_MOVES = 20

/** Records a process in the catalog, and then moves every room that belongs elsewhere. */
export async function setProcess(rooms: Rooms, forward: Forward, process: Process): Promise<void> {
  const catalog =
    (await rooms.readCatalog()) ?? ((await rooms.host.create(CATALOG, rooms.initial)) as Catalog)
  const others = [...rooms.processes.values()].filter(
    ({ id, isDrained }) => id !== process.id && !isDrained,
  )
  if (process.isDrained && others.length < rooms.initial.length)
    throw new HttpError(409, 'too few processes would remain: add one first')

  // A room that is older than the catalog is on the initial processes.
  for (const name of rooms.list())
    if (!catalog.state.rooms.has(name))
      await catalog.change({ type: 'add-room', name, members: rooms.initial })

  const known = rooms.processes.get(process.id)
  if (known === undefined || known.isDrained) {
    // Every process now calls `setPeers`. A new one receives rooms only after it has the catalog.
    await catalog.change({ type: 'set-process', process: { ...process, isDrained: true } })
    if (!process.isDrained) await rooms.host.move(CATALOG, { to: process.id })
  } else if (known.address !== process.address)
    throw new HttpError(409, `${known.id} has the address ${known.address}`)
  await catalog.change({ type: 'set-process', process })

  const names = [...catalog.state.rooms.keys()]
  for (let i = 0; i < names.length; i += CONCURRENT_MOVES)
    await Promise.all(names.slice(i, i + CONCURRENT_MOVES).map(moveRoom))

  async function moveRoom(name: string): Promise<void> {
    const members = catalog.state.rooms.get(name) ?? []
    const wanted = rooms.chooseMembers(name)
    const from = members.find((id) => !wanted.includes(id))
    const to = wanted.find((id) => !members.includes(id))
    if (from === undefined || to === undefined) return
    // A read creates the room, if a crash has left it only in the catalog. After an interrupted move,
    // `from` may have no replica, so it comes last.
    const readers = [...members.filter((id) => id !== from), from]
    await forward(readers, 'GET', `/rooms/${encodeURIComponent(name)}`)
    await rooms.host.move(name, { from, to })
    await catalog.change({ type: 'move-room', name, from, to })
    await moveRoom(name)
  }
}
