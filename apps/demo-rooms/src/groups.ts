/** Starts and stops Raft groups on demand. Every process is a member of every group. */
import { crc32 } from 'node:zlib'
import {
  bootstrapMembership,
  checkGroupName,
  type Peer,
  RaftError,
  type RaftNode,
  type SharedTransport,
  sharedTransport,
  type StartOptions,
  type Transport,
} from '@coracle/raft-core'
import type { SharedLevelStorage } from '@coracle/storage-level'

export interface Group {
  readonly node: RaftNode
  close(): Promise<void>
}

/** The options for `startNode` or `startKvStore`, except for the state machine. */
export type GroupParts = Omit<StartOptions<unknown>, 'stateMachine'>

export interface GroupsOptions<Kind extends Group> {
  /** All processes, in the same order on each of them. */
  readonly peers: readonly Peer[]
  readonly transport: Transport
  /** Must have `createIfMissing: false` after the first start, or a lost directory goes unnoticed. */
  readonly disk: SharedLevelStorage
  readonly startGroup: (parts: GroupParts, name: string) => Promise<Kind>
}

interface Running<Kind> {
  readonly group: Kind
  /** Resolves when the group has stopped, and its transport and storage are closed. */
  readonly released: Promise<void>
}

export class Groups<Kind extends Group> implements AsyncDisposable {
  readonly #options: GroupsOptions<Kind>
  readonly #network: SharedTransport
  /** Includes the groups that are starting or stopping, so that no group runs twice. */
  readonly #running = new Map<string, Promise<Running<Kind>>>()
  /** Prevents a restart between stopping a group and deleting its data. */
  readonly #deleted = new Set<string>()
  /** Only a client restarts these, or the members would keep restarting each other. */
  readonly #failed = new Set<string>()
  #isClosed = false

  constructor(options: GroupsOptions<Kind>) {
    this.#options = options
    this.#network = sharedTransport(options.transport, {
      peers: options.peers,
      onStoppedGroup: ({ name }) => this.#openForPeer(name),
    })
  }

  get running(): Pick<ReadonlySet<string>, 'has' | 'size'> {
    return this.#running
  }

  /** Starts the stored groups, and listens for the other processes. */
  async start(): Promise<void> {
    const names = await this.list()
    await Promise.all(names.map((name) => this.open(name)))
    await this.#network.start()
  }

  /** Lists the groups that this process stores. */
  list(): Promise<readonly string[]> {
    return this.#options.disk.list()
  }

  /** Returns a group, and starts it if necessary. Rejects with `REMOVED` if it was deleted. */
  async open(name: string): Promise<Kind> {
    checkGroupName(name)
    if (this.#isClosed) throw new RaftError('STOPPED', 'the process is shutting down')
    if (this.#deleted.has(name)) throw new RaftError('REMOVED', 'the group was deleted')
    const running = this.#running.get(name) ?? this.#run(name)
    this.#running.set(name, running)
    return (await running).group
  }

  /** Permanently deletes this process's member of a group. The other processes keep theirs. */
  async delete(name: string): Promise<void> {
    checkGroupName(name)
    this.#deleted.add(name)
    await this.#stop(name)
    await this.#options.disk.delete(name)
  }

  /** Stops all groups, and closes the transport. The caller closes the disk afterwards. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true
    await Promise.all(Array.from(this.#running.keys(), (name) => this.#stop(name)))
    await this.#network.close()
  }

  /** The directory is intact, so this process has never taken part in a group that it lacks. */
  async #openForPeer(name: string): Promise<void> {
    try {
      if (!this.#failed.has(name)) await this.open(name)
    } catch (error) {
      const expected = ['REMOVED', 'STOPPED']
      if (!(error instanceof RaftError && expected.includes(error.code))) throw error
    }
  }

  async #run(name: string): Promise<Running<Kind>> {
    const { peers, disk, startGroup } = this.#options
    const { nodeOptions } = this.#network
    const storage = disk.group(name)
    const transport = this.#network.group(name)
    const release = async (): Promise<void> => {
      await transport.close()
      await storage.close()
      this.#running.delete(name)
    }
    // Every process computes the same preferred leader, which spreads the leaders evenly.
    const preferred = peers[crc32(name) % peers.length]
    const leaderPriority = preferred?.id === nodeOptions.id ? 2 : 1
    const membership = bootstrapMembership(peers)
    const parts = { ...nodeOptions, storage, transport, membership, leaderPriority }
    try {
      const group = await startGroup(parts, name)
      this.#failed.delete(name)
      const released = group.node.stopped.then(async (error) => {
        if (error !== null) {
          this.#failed.add(name)
          console.error(`the group ${JSON.stringify(name)} failed:`, error)
        }
        await group.close()
        return release()
      })
      return { group, released }
    } catch (error) {
      await release()
      throw error
    }
  }

  async #stop(name: string): Promise<void> {
    // The caller of `open` receives the error of a failed start.
    const running = await this.#running.get(name)?.catch(() => undefined)
    await running?.group.close()
    await running?.released
  }
}
