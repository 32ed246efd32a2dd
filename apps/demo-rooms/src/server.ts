/** The HTTP API of one process. */
import { isUtf8 } from 'node:buffer'
import { HttpError, serve } from '@coracle/demo-kit'
import { RaftError } from '@coracle/raft-core'
import type { Groups } from './groups.ts'
import type { Room } from './room.ts'

const MAX_ROOMS = 1_000
const MAX_MESSAGE_BYTES = 1_024

export function serveRooms(
  port: number,
  rooms: Groups<Room>,
  maxRooms: number = MAX_ROOMS,
): Promise<AsyncDisposable> {
  async function open(name: string): Promise<Room> {
    // The limit does not apply to the rooms that other processes create, which need their quorum.
    if (!rooms.running.has(name) && rooms.running.size >= maxRooms)
      throw new HttpError(409, `the limit of ${maxRooms} rooms was reached: delete a room first`)
    try {
      return await rooms.open(name)
    } catch (error) {
      if (error instanceof RaftError && error.code === 'REMOVED')
        throw new HttpError(410, 'the room was deleted here, and its name cannot be reused')
      throw error
    }
  }

  return serve(port, {
    async 'POST /rooms/:name'({ name, body, signal }) {
      if (body.length > MAX_MESSAGE_BYTES)
        throw new HttpError(413, `a message must have at most ${MAX_MESSAGE_BYTES} bytes`)
      if (body.length === 0 || !isUtf8(body))
        throw new HttpError(400, 'the body must be the message, as UTF-8 text')
      const { node } = await open(name)
      const { result } = await node.propose(body, { signal })
      return result
    },

    // A read also creates the room: only its group can tell whether it has messages elsewhere.
    async 'GET /rooms/:name'({ name, signal }) {
      const { node, history } = await open(name)
      await node.read({ signal })
      return { leader: node.status().leader, messages: [...history.messages] }
    },

    'GET /rooms': () => rooms.list(),

    async 'DELETE /rooms/:name'({ name }) {
      await rooms.delete(name)
      return { deleted: name }
    },
  })
}
