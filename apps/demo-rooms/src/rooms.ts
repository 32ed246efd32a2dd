/** The rooms of one process. The host runs their groups, and the catalog says where each one belongs. */
import { createHash } from 'node:crypto'
import { HttpError } from '@coracle/demo-kit'
import { type Peer, RaftError } from '@coracle/raft-core'
import {
  checkGroupName,
  type GroupHost,
  type GroupHostOptions,
  type GroupOptions,
  startGroupHost,
} from '@coracle/raft-core/groups'
import { type Catalog, type Process, startCatalog } from './catalog.ts'
import { type Room, startRoom } from './room.ts'

/** The name of the catalog's group, which no room may have. */
export const CATALOG = '\0catalog'

/** An idle room leaves memory after this time, and its next request loads it again. */
const UNLOAD_AFTER_MS = 60_000
const MAX_LOADED_ROOMS = 1_000

export interface RoomsOptions extends Pick<GroupHostOptions<Room>, 'transport' | 'disk'> {
  readonly self: Peer
  /** The initial processes. Each room has this many members. */
  readonly initial: readonly Peer[]
  readonly isFirstStart: boolean
  /** A process with this many rooms creates no more. */
  readonly maxRooms: number
  readonly nodeOptions?: Partial<GroupOptions>
}

interface Placement {
  readonly members: readonly string[]
  /** True for the members that the catalog chose first. Only those can create the room during an outage. */
  readonly fixedMembers: boolean
}

export class Rooms implements AsyncDisposable {
  readonly host: GroupHost<Room | Catalog>
  readonly initial: readonly string[]
  /** The configured processes, and the changes that this process's catalog has applied. */
  readonly processes: ReadonlyMap<string, Process>
  readonly #maxRooms: number

  private constructor(host: Rooms['host'], processes: Rooms['processes'], options: RoomsOptions) {
    this.host = host
    this.initial = options.initial.map(({ id }) => id)
    this.processes = processes
    this.#maxRooms = options.maxRooms
  }

  static async start(options: RoomsOptions): Promise<Rooms> {
    const { transport, disk, self, initial, nodeOptions } = options
    const processes = new Map(initial.map((peer) => [peer.id, { ...peer, isDrained: false }]))
    const isInitial = processes.has(self.id)
    if (!isInitial) processes.set(self.id, { ...self, isDrained: true })

    const listPeers = () => Array.from(processes.values(), ({ id, address }) => ({ id, address }))

    function updatePeers(changed: Iterable<Process>): void {
      for (const process of changed) processes.set(process.id, process)
      host.setPeers(listPeers())
    }

    const host = await startGroupHost<Room | Catalog>({
      transport,
      disk,
      peers: listPeers(),
      unloadAfterMs: UNLOAD_AFTER_MS,
      maxLoadedGroups: MAX_LOADED_ROOMS,
      start: (group, name) =>
        name === CATALOG
          ? startCatalog({ ...group, ...nodeOptions }, updatePeers)
          : startRoom({ ...group, ...nodeOptions }),
    })
    const rooms = new Rooms(host, processes, options)
    if (isInitial && options.isFirstStart)
      await host.create(CATALOG, rooms.initial, { fixedMembers: true })
    return rooms
  }

  /** Lists the rooms that this process stores. */
  list(): readonly string[] {
    return this.host.list().filter((name) => name !== CATALOG)
  }

  /** Returns this process's replica of a room, or else the room's members. Creates a new room. */
  async open(name: string): Promise<Room | { readonly members: readonly string[] }> {
    checkRoomName(name)
    const room = await this.host.get(name)
    if (room !== undefined) return room as Room
    const { members, fixedMembers } = await this.#findPlacement(name)
    if (members.length === 0)
      throw new HttpError(410, 'the room was deleted, and its name cannot be reused')
    if (!members.includes(this.host.id)) return { members }
    try {
      return (await this.host.create(name, members, { fixedMembers })) as Room
    } catch (error) {
      if (!(error instanceof RaftError && error.code === 'MEMBERSHIP_CHANGE_REFUSED')) throw error
      // The catalog records a move only after it has completed.
      throw new HttpError(503, `the room is not on this process, so retry: ${error.message}`)
    }
  }

  async delete(name: string): Promise<void> {
    checkRoomName(name)
    const catalog = await this.readCatalog()
    await catalog?.change({ type: 'delete-room', name })
    await this.host.delete(name)
  }

  /** Returns the up-to-date catalog. Data from release 0.7 has none until its processes change. */
  async readCatalog(): Promise<Catalog | undefined> {
    const catalog = (await this.host.get(CATALOG)) as Catalog | undefined
    if (catalog === undefined && !this.initial.includes(this.host.id))
      throw new HttpError(503, 'this process has not been added to the cluster yet')
    await catalog?.node.read()
    return catalog
  }

  /** Ranks the processes by a hash, so that adding or draining one moves as few rooms as possible. */
  chooseMembers(name: string): readonly string[] {
    const rank = (id: string): number =>
      createHash('sha256').update(`${id}/${name}`).digest().readUInt32BE()
    const ids = [...this.processes.values()].flatMap(({ id, isDrained }) => (isDrained ? [] : id))
    return ids.sort((a, b) => rank(a) - rank(b)).slice(0, this.initial.length)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.host.close()
  }

  async #findPlacement(name: string): Promise<Placement> {
    const catalog = await this.readCatalog()
    const known = catalog?.state.rooms.get(name)
    if (known !== undefined)
      return { members: known, fixedMembers: !catalog?.state.moved.has(name) }
    if (this.list().length >= this.#maxRooms)
      throw new HttpError(
        409,
        `the limit of ${this.#maxRooms} rooms was reached: delete a room first`,
      )
    if (catalog === undefined) return { members: this.initial, fixedMembers: false }
    await catalog.change({ type: 'add-room', name, members: this.chooseMembers(name) })
    return this.#findPlacement(name)
  }
}

function checkRoomName(name: string): void {
  checkGroupName(name)
  if (name === CATALOG) throw new RangeError('this name is reserved for the catalog')
}
