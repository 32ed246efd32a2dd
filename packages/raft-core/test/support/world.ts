import { expect } from 'vitest'
import type { Command, StateMachine } from '../../src/contracts/state-machine.ts'
import type { AppendBatch, Storage, Stored, StoredSnapshot } from '../../src/contracts/storage.ts'
import type { Transport, TransportHandlers } from '../../src/contracts/transport.ts'
import type { RaftEvent } from '../../src/logging/trace.ts'
import type { InstallSnapshot, Message } from '../../src/messages.ts'
import { type RunningNode, startNode, type StartNodeOptions } from '../../src/node/node.ts'
import type { Environment } from '../../src/platform/environment.ts'
import { unlessAborted } from '../../src/platform/waiting.ts'
import type { Entry, LogIndex, NodeId, Peer, Position, SnapshotMeta } from '../../src/types.ts'
import { Disk } from './disk.ts'
import { read, text, timeoutNow, voters } from './messages.ts'

/** Blocks callers until `open` is called. */
export class Gate {
  isShut = false
  failure: Error | null = null
  #waiting: (() => void)[] = []

  async pass(): Promise<void> {
    if (this.isShut)
      await new Promise<void>((resolve) => {
        this.#waiting.push(resolve)
      })
    if (this.failure !== null) throw this.failure
  }

  get waiting(): number {
    return this.#waiting.length
  }

  open(): void {
    this.isShut = false
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}

/** A minimal in-memory storage whose calls can be blocked or made to fail. */
export class TestStorage implements Storage {
  readonly disk: Disk
  readonly appends: Gate = new Gate()
  readonly reads: Gate = new Gate()
  readonly snapshotWrites: Gate = new Gate()
  readonly snapshotReads: Gate = new Gate()
  /** Number of concurrent snapshot writes. The contract allows at most one. */
  writing = 0
  /** Number of open snapshot readers. */
  reading = 0
  /** Partial data from an interrupted snapshot write. */
  unfinished: number[] = []

  constructor(disk: Disk) {
    this.disk = disk
  }

  async load(): Promise<Stored> {
    return this.disk.load()
  }

  async append(batch: AppendBatch): Promise<void> {
    await this.appends.pass()
    this.disk.append(batch)
  }

  async entries(
    from: LogIndex,
    to: LogIndex,
    { maxBytes }: { readonly maxBytes: number },
  ): Promise<readonly Entry[]> {
    await this.reads.pass()
    return this.disk.read(from, to, maxBytes)
  }

  async compact(position: Position): Promise<void> {
    this.disk.compact(position)
  }

  async writeSnapshot(
    meta: SnapshotMeta,
    chunks: AsyncIterable<Uint8Array>,
    { after = 0 }: Parameters<Storage['writeSnapshot']>[2] = {},
  ): Promise<void> {
    this.writing += 1
    expect(this.writing).toBe(1)
    if (after === 0) this.unfinished = []
    expect(this.unfinished).toHaveLength(after)
    try {
      const parts = this.unfinished
      for await (const chunk of chunks) parts.push(...chunk)
      this.unfinished = []
      await this.snapshotWrites.pass()
      this.disk.snapshot = { meta, bytes: Uint8Array.from(parts) }
    } finally {
      this.writing -= 1
    }
  }

  async dropUnfinished(): Promise<void> {
    expect(this.writing).toBe(0)
    this.unfinished = []
  }

  async readSnapshot(): Promise<StoredSnapshot | null> {
    const { snapshot } = this.disk
    await this.snapshotReads.pass()
    if (snapshot === null) return null
    const { meta, bytes } = snapshot
    return { meta, bytes: bytes.length, chunks: this.#chunksOf(bytes) }
  }

  /**
   * Creates a snapshot stream. The stream counts as open even before its first read, like a real
   * file handle, so that tests can detect leaks.
   */
  #chunksOf(bytes: Uint8Array): AsyncIterable<Uint8Array> {
    const chunks = [bytes.slice(0, 3), bytes.slice(3)]
    let isOpen = true
    this.reading += 1
    const end = async (): Promise<IteratorResult<Uint8Array>> => {
      if (isOpen) this.reading -= 1
      isOpen = false
      return { done: true, value: undefined }
    }
    const next = async (): Promise<IteratorResult<Uint8Array>> => {
      const value = isOpen ? chunks.shift() : undefined
      return value === undefined ? await end() : { done: false, value }
    }
    return { [Symbol.asyncIterator]: () => ({ next, return: end }) }
  }

  async [Symbol.asyncDispose](): Promise<void> {}
}

/** A test state machine that appends each command to a list. */
export class ListMachine implements StateMachine<string> {
  durableIndex: LogIndex = 0
  state: string[] = []
  readonly applies: Gate = new Gate()
  isAsync = false
  failure: Error | null = null
  /** The log indexes of all applied commands, in the order they were applied. */
  readonly applied: LogIndex[] = []

  apply(commands: readonly Command[]): readonly string[] | Promise<readonly string[]> {
    if (this.failure !== null) throw this.failure
    if (!this.isAsync) return this.#apply(commands)
    return this.applies.pass().then(() => this.#apply(commands))
  }

  #apply(commands: readonly Command[]): readonly string[] {
    return commands.map(({ index, data }) => {
      this.applied.push(index)
      this.state.push(read(data))
      return `${read(data)} is number ${this.state.length}`
    })
  }

  async *snapshot(): AsyncGenerator<Uint8Array> {
    yield text(JSON.stringify(this.state))
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    let words = ''
    for await (const chunk of chunks) words += read(chunk)
    this.state = JSON.parse(words) as string[]
  }
}

export interface Member {
  readonly node: RunningNode<string>
  readonly storage: TestStorage
  readonly machine: ListMachine
  readonly events: RaftEvent[]
  readonly warnings: string[]
}

type Options = Partial<StartNodeOptions<string>>

/**
 * A test cluster with a simulated clock and network. Nothing happens until the test calls a method
 * such as `tick` or `settle`.
 */
export class World implements AsyncDisposable {
  readonly untrusted: Map<NodeId, readonly NodeId[]> = new Map()
  /** Added to the transport of each node that starts. */
  transportTraits: Partial<Transport> = {}
  readonly members: Map<NodeId, Member> = new Map()
  /** Drops messages that match this predicate. */
  loses: (message: Message) => boolean = () => false
  /** Fault injection hook. Return an error to make the snapshot stream fail after seven bytes. */
  breaks: (message: InstallSnapshot) => Error | null = () => null
  /** Corrupts snapshot streams that match this predicate. */
  alters: (message: InstallSnapshot) => boolean = () => false
  /** Stalls snapshot streams that match this predicate. */
  stalls: (message: InstallSnapshot) => boolean = () => false
  /**
   * Fault injection hook that fails a snapshot transfer before any data is sent. Return `opening`
   * to fail while the sender opens the snapshot, or `opened` to fail just afterwards.
   */
  abandons: (message: InstallSnapshot) => 'opening' | 'opened' | null = () => null
  readonly sent: Message[] = []
  readonly streams: InstallSnapshot[] = []
  /** The start offset of each opened snapshot stream. */
  readonly offsets: number[] = []
  /** The peer list that each node last passed to its transport. */
  readonly peers: Map<NodeId, readonly Peer[]> = new Map()
  readonly #handlers = new Map<NodeId, TransportHandlers>()
  #turns: (() => void)[] = []
  readonly #beats = new Map<NodeId, Map<() => void, number>>()
  #inFlight: Message[] = []
  #seed = 0
  /** Replaces the random generator of every node. */
  random: (() => number) | null = null
  /** The simulated time, in milliseconds. */
  timeMs = 0
  /** Simulated milliseconds per tick. By default, time does not advance. */
  tickMs = 0
  /** The speed of each node's clock relative to simulated time. Default 1. */
  readonly clockRates: Map<NodeId, number> = new Map()

  /** Bootstraps a cluster, and elects the first node as leader. */
  static async of(ids: readonly NodeId[], options: Options = {}): Promise<World> {
    const world = new World()
    for (const id of ids) await world.start(id, { membership: voters(...ids), ...options })
    await world.elect(ids[0]!)
    return world
  }

  async start(id: NodeId, options: Options = {}, disk: Disk = new Disk()): Promise<Member> {
    const storage = new TestStorage(disk)
    const machine = (options.stateMachine as ListMachine | undefined) ?? new ListMachine()
    const events: RaftEvent[] = []
    const warnings: string[] = []
    const node = await startNode<string>({
      id,
      storage,
      stateMachine: machine,
      transport: this.#transport(id),
      environment: this.#environment(id),
      checkInvariants: true,
      trace: (event) => events.push(event),
      onWarning: (message) => warnings.push(message),
      ...options,
    })
    const member = { node, storage, machine, events, warnings }
    this.members.set(id, member)
    await this.settle()
    return member
  }

  /** Stops a node and starts it again from its disk. */
  async restart(id: NodeId, options: Options = {}): Promise<Member> {
    const { node, storage } = this.at(id)
    await node[Symbol.asyncDispose]()
    return this.start(id, options, storage.disk)
  }

  at(id: NodeId): Member {
    const member = this.members.get(id)
    if (member === undefined) throw new Error(`there is no node ${id}`)
    return member
  }

  /** Makes this node win an election, even if there is a leader. */
  async elect(id: NodeId): Promise<void> {
    const { role, term } = this.at(id).node.status()
    if (role === 'leader') return
    const message = timeoutNow({ from: '?', to: id, term: role === 'follower' ? term : term + 1 })
    await this.deliver(message)
    expect(this.at(id).node.status().role).toBe('leader')
  }

  /** Partitions these nodes from all others. */
  isolate(...ids: readonly NodeId[]): void {
    this.loses = ({ from, to }) => ids.includes(from) || ids.includes(to)
  }

  heal(): void {
    this.loses = () => false
  }

  /** Ticks the given nodes, then runs the cluster until it is idle. */
  async tick(times = 1, ids: readonly NodeId[] = [...this.members.keys()]): Promise<void> {
    for (let i = 0; i < times; i++) {
      this.timeMs += this.tickMs
      for (const id of ids) this.beat(id, 1)
      await this.settle()
    }
  }

  /** Runs scheduled tasks and delivers messages until the cluster is idle. */
  async settle(): Promise<void> {
    for (let i = 0; i < 2000; i++) {
      await macrotask()
      const turns = this.#turns
      const messages = this.#inFlight
      if (turns.length === 0 && messages.length === 0) return
      this.#turns = []
      this.#inFlight = []
      for (const message of messages)
        if (!this.loses(message)) this.#handlers.get(message.to)?.onMessage(message)
      for (const turn of turns) turn()
    }
    throw new Error('the cluster did not become idle')
  }

  /** Delivers a message directly to its recipient, bypassing the simulated network. */
  async deliver(message: Message): Promise<void> {
    this.#handlers.get(message.to)?.onMessage(message)
    await this.settle()
  }

  /**
   * Fires a node's timers without running its main loop. Firing them several times simulates a
   * process pause.
   */
  beat(id: NodeId, times: number): void {
    for (let i = 0; i < times; i++) for (const beat of this.#beats.get(id)?.keys() ?? []) beat()
  }

  /** The intervals of a node's active timers. */
  timers(id: NodeId): readonly number[] {
    return [...(this.#beats.get(id)?.values() ?? [])]
  }

  receiver(id: NodeId): TransportHandlers {
    return this.#handlers.get(id)!
  }

  #environment(id: NodeId): Environment {
    let state = (this.#seed += 7919)
    const beats = new Map<() => void, number>()
    this.#beats.set(id, beats)
    return {
      now: () => this.timeMs * (this.clockRates.get(id) ?? 1),
      random: () => {
        state = (state * 48_271) % 2_147_483_647
        return this.random?.() ?? state / 2_147_483_647
      },
      schedule: (turn) => this.#turns.push(turn),
      every: (intervalMs, beat) => {
        beats.set(beat, intervalMs)
        return () => beats.delete(beat)
      },
    }
  }

  #transport(id: NodeId): Transport {
    return {
      start: async (handlers) => {
        this.#handlers.set(id, handlers)
      },
      ...this.transportTraits,
      setPeers: (peers, untrusted = []) => {
        this.peers.set(id, peers)
        this.untrusted.set(id, untrusted)
      },
      send: (message) => {
        if (!this.peers.get(id)?.some((peer) => peer.id === message.to)) return
        this.sent.push(message)
        this.#inFlight.push(message)
      },
      sendSnapshot: async (message, open, { signal }) => {
        this.streams.push(message)
        const failure = this.breaks(message)
        if (this.loses(message)) throw new Error('the stream was lost')
        const receiving = this.#handlers.get(message.to)!.onSnapshot(message, async (held) => {
          const opening = open(held)
          opening.catch(() => {})
          const abandoned = this.abandons(message)
          if (abandoned === 'opened') await opening
          if (abandoned !== null) throw new Error('the stream broke before anybody read it')
          const { offset, chunks } = await opening
          this.offsets.push(offset)
          if (this.stalls(message)) return { offset, chunks: STALLED }
          if (this.alters(message)) return { offset, chunks: altered(chunks) }
          return { offset, chunks: failure === null ? chunks : broken(chunks, failure) }
        })
        await unlessAborted(receiving, signal)
      },
      async [Symbol.asyncDispose]() {},
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { node, storage, machine } of this.members.values()) {
      for (const gate of [storage.appends, storage.reads, storage.snapshotWrites]) gate.open()
      storage.snapshotReads.open()
      machine.applies.open()
      const closing = watchOutcome(node.close())
      await macrotask()
      // Keep ticking, because a closing leader may be waiting for its leadership transfer to time
      // out.
      while (closing.state() === 'waiting') await this.tick()
    }
  }
}

const STALLED: AsyncIterable<Uint8Array> = {
  [Symbol.asyncIterator]: () => ({ next: () => new Promise(() => {}) }),
}

async function* altered(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) yield chunk.map((byte) => byte ^ 1)
}

/** Yields the first seven bytes, then throws. */
async function* broken(
  chunks: AsyncIterable<Uint8Array>,
  failure: Error,
): AsyncGenerator<Uint8Array> {
  let left = 7
  for await (const chunk of chunks) {
    yield chunk.subarray(0, left)
    left -= Math.min(left, chunk.length)
    if (left === 0) break
  }
  throw failure
}

/** Flushes pending microtasks without advancing simulated time. */
export function macrotask(): Promise<void> {
  const { setImmediate } = globalThis as unknown as { setImmediate: (run: () => void) => void }
  return new Promise((resolve) => {
    setImmediate(resolve)
  })
}

/** Tracks a promise, so that its state can be inspected synchronously. */
export function watchOutcome<Value>(promise: Promise<Value>): {
  readonly state: () => 'waiting' | 'done' | 'failed'
  readonly value: () => Value | undefined
  readonly error: () => unknown
} {
  let state: 'waiting' | 'done' | 'failed' = 'waiting'
  let value: Value | undefined
  let error: unknown
  const follow = async (): Promise<void> => {
    try {
      value = await promise
      state = 'done'
    } catch (reason) {
      error = reason
      state = 'failed'
    }
  }
  follow().catch(() => {})
  return { state: () => state, value: () => value, error: () => error }
}
