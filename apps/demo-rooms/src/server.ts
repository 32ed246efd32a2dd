/** The HTTP API of one process. */
import { isUtf8 } from 'node:buffer'
import { HttpError, serve } from '@coracle/demo-kit'
import { processOf } from '@coracle/raft-core/groups'
import { parseAddress } from '@coracle/raft-core/transport'
import type { Forward } from './forward.ts'
import { setProcess } from './processes.ts'
import type { Rooms } from './rooms.ts'

const MAX_MESSAGE_BYTES = 1_024

export function serveRooms(port: number, rooms: Rooms, forward: Forward): Promise<AsyncDisposable> {
  const pathOf = (name: string): string => `/rooms/${encodeURIComponent(name)}`

  return serve(port, {
    async 'POST /rooms/:name'({ name, body, signal }) {
      if (body.length > MAX_MESSAGE_BYTES)
        throw new HttpError(413, `a message must have at most ${MAX_MESSAGE_BYTES} bytes`)
      if (body.length === 0 || !isUtf8(body))
        throw new HttpError(400, 'the body must be the message, as UTF-8 text')
      const room = await rooms.open(name)
      if ('members' in room) return forward(room.members, 'POST', pathOf(name), body)
      const { result } = await room.node.propose(body, { signal })
      return result
    },

    // A read also creates the room: only its group can tell whether it has messages elsewhere.
    async 'GET /rooms/:name'({ name, signal }) {
      const room = await rooms.open(name)
      if ('members' in room) return forward(room.members, 'GET', pathOf(name))
      await room.node.read({ signal })
      const { leader } = room.node.status()
      return { leader: leader && processOf(leader), messages: [...room.history.messages] }
    },

    'GET /rooms': () => rooms.list(),

    async 'DELETE /rooms/:name'({ name }) {
      await rooms.delete(name)
      return { deleted: name }
    },

    async 'PUT /processes/:name'({ name: id, body }) {
      const address = String(body)
      // The catalog is permanent, so it must not receive a process that `setPeers` would reject.
      if (!/^[\w-]{1,64}$/.test(id) || parseAddress(address) === null)
        throw new HttpError(
          400,
          'use an id such as n4, and its Raft address (host:port) as the body',
        )
      await setProcess(rooms, forward, { id, address, isDrained: false })
      return { filled: id }
    },

    async 'DELETE /processes/:name'({ name: id }) {
      await rooms.readCatalog()
      const process = rooms.processes.get(id)
      if (process === undefined) throw new HttpError(404, 'the process does not exist')
      await setProcess(rooms, forward, { ...process, isDrained: true })
      return { drained: id }
    },

    'GET /status'() {
      const status = rooms.host.status()
      return { ...status, failed: status.failed.map(({ error }) => error.message) }
    },
  })
}
