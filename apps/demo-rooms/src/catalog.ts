/** The catalog: a Raft group on every process, which records the processes and each room's members. */
import { json } from 'node:stream/consumers'
import {
  type Command,
  type Peer,
  type RunningNode,
  startNode,
  type StateMachine,
  UnknownCommandError,
} from '@coracle/raft-core'
import type { GroupOptions } from '@coracle/raft-core/groups'

export type Change =
  | { readonly type: 'set-process'; readonly process: Process }
  | { readonly type: 'add-room'; readonly name: string; readonly members: readonly string[] }
  | {
      readonly type: 'move-room'
      readonly name: string
      readonly from: string
      readonly to: string
    }
  | { readonly type: 'delete-room'; readonly name: string }

export interface Process extends Peer {
  /** A drained process receives no rooms. */
  readonly isDrained: boolean
}

export interface Catalog {
  readonly node: RunningNode<void>
  readonly state: CatalogState
  change(change: Change): Promise<unknown>
  isInUse(): boolean
}

type Snapshot = {
  processes: [string, Process][]
  rooms: [string, readonly string[]][]
  moved?: string[]
}

class CatalogState implements StateMachine<void> {
  readonly durableIndex = 0
  /** The processes that were added or drained. The initial processes come from the configuration. */
  processes: Map<string, Process> = new Map()
  /** The members of each room. A deleted room has none. */
  rooms: Map<string, readonly string[]> = new Map()
  /** The rooms that no longer have their initial members. */
  moved: Set<string> = new Set()
  readonly #onProcesses: (processes: Iterable<Process>) => void

  constructor(onProcesses: (processes: Iterable<Process>) => void) {
    this.#onProcesses = onProcesses
  }

  apply(commands: readonly Command[]): void[] {
    return commands.map(({ data }) => this.#apply(JSON.parse(String(Buffer.from(data))) as Change))
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    const snapshot: Snapshot = {
      processes: [...this.processes],
      rooms: [...this.rooms],
      moved: [...this.moved],
    }
    yield Buffer.from(JSON.stringify(snapshot))
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { processes, rooms, moved } = (await json(chunks)) as Snapshot
    this.processes = new Map(processes)
    this.rooms = new Map(rooms)
    // A snapshot without the list may have moved any room.
    this.moved = new Set(moved ?? this.rooms.keys())
    this.#onProcesses(this.processes.values())
  }

  #apply(change: Change): void {
    switch (change.type) {
      case 'set-process':
        this.processes.set(change.process.id, change.process)
        this.#onProcesses(this.processes.values())
        return
      case 'add-room':
        // The first command wins, so all processes create the room with the same members.
        if (!this.rooms.has(change.name)) this.rooms.set(change.name, change.members)
        return
      case 'move-room': {
        const members = this.rooms.get(change.name) ?? []
        const moved = members.map((id) => (id === change.from ? change.to : id))
        this.rooms.set(change.name, moved)
        this.moved.add(change.name)
        return
      }
      case 'delete-room':
        this.rooms.set(change.name, [])
        return
      default:
        throw new UnknownCommandError((change as Change).type)
    }
  }
}

export async function startCatalog(
  options: GroupOptions,
  onProcesses: (processes: Iterable<Process>) => void,
): Promise<Catalog> {
  const state = new CatalogState(onProcesses)
  const node = await startNode({ ...options, stateMachine: state })
  return {
    node,
    state,
    change: (change) => node.propose(Buffer.from(JSON.stringify(change))),
    // Its log has the addresses of the other processes, so it must run after every restart.
    isInUse: () => true,
  }
}
