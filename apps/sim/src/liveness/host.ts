import { startMember } from '@coracle/cluster'
import {
  bootstrapMembership,
  describeEvent,
  type Message,
  type NodeId,
  RaftError,
  type RaftEvent,
  type RaftNode,
  startNode,
  type StateMachine,
  type Transport,
} from '@coracle/raft-core'
import { memoryDisk } from '@coracle/storage-memory'
import { createEnvironment } from '../operator/host.ts'
import { ELECTION_MS, KEEP_ENTRIES, SNAPSHOT_BYTES } from './plan.ts'
import type { World } from './world.ts'

const CHUNK = new Uint8Array(2_000)
/**
 * The simulation fails if a host has more pending incoming snapshot transfers than this limit. The
 * count includes transfers that the host will reject.
 */
const MAX_PENDING_OFFERS = 5

/**
 * A simulated host with fault injection. It runs either a plain Raft node or a `@coracle/cluster`
 * member.
 */
export class Host {
  readonly address: string
  id: NodeId = ''
  /** The running node, or null during startup and after a crash. */
  node: RaftNode | null = null
  isRemoved = false
  syncMs = 1
  /** Number of incoming snapshot transfers started. */
  transfers = 0
  /** If set, outgoing snapshot connections are reset after this delay. */
  resetsTransfersAfterMs: number | null = null
  /** Hook that runs before each incoming snapshot chunk. If it throws, the transfer fails. */
  beforeChunk: () => Promise<void> = async () => {}
  /** Returns true if an outgoing message should be silently dropped. */
  shouldDrop: (message: Message) => boolean = () => false
  readonly #world: World
  readonly #founders: readonly string[]
  readonly #priority: number
  readonly #disk = memoryDisk({ sync: () => this.#world.clock.sleep(this.syncMs) })
  #process: object | null = null

  constructor(world: World, address: string, founders: readonly string[], priority: number) {
    this.#world = world
    this.address = address
    this.#founders = founders
    this.#priority = priority
  }

  start(): void {
    const process = {}
    const isAlive = (): boolean => this.#process === process
    this.#process = process
    this.#world.tally.lives += 1
    const run = async (): Promise<unknown> => {
      const { node, stopped } = await this.#startProduct(isAlive)
      this.node = node
      return await stopped
    }
    const ended = run().catch((error: unknown) => error)
    this.#world.spawn(ended.then((cause) => isAlive() && this.#stopped(cause)))
  }

  crash(): void {
    this.#world.record('fault: crash', this.address)
    this.#process = null
    this.node = null
    this.#disk.crash()
    this.#world.network.leave(this.id)
  }

  async #startProduct(
    isAlive: () => boolean,
  ): Promise<{ readonly node: RaftNode; readonly stopped: Promise<unknown> }> {
    const world = this.#world
    const { product, tickMs, stateBytes, snapshotEntries } = world.plan
    const { address } = this
    const founders = this.#founders
    const attach = (id: NodeId): Transport => this.#attach(id, isAlive)
    const options = {
      stateMachine: createFixedSizeState(stateBytes),
      storage: this.#disk.open(),
      environment: createEnvironment(world, isAlive),
      trace: (event: RaftEvent) => this.#record(event),
      leaderPriority: this.#priority,
      tickMs,
      electionTicks: ELECTION_MS / tickMs,
      requestTimeoutTicks: (7 * ELECTION_MS) / tickMs,
      maxMessageBytes: 10_000,
      maxInflightBytes: 48_000,
      minBatchBytes: 200,
      snapshotBytes: SNAPSHOT_BYTES,
      snapshotEntries,
      keepEntries: KEEP_ENTRIES,
    }
    if (product === 'cluster')
      return await startMember({
        ...options,
        address,
        founders,
        network: world.connect(attach, isAlive),
        log: ({ type, message }) => world.record(`log: ${type}`, `${address}: ${message}`),
      })
    const peers = founders.map((id) => ({ id, address: id }))
    const node = await startNode({
      ...options,
      id: address,
      transport: attach(address),
      onWarning: (message) => world.record('warning', message),
      ...(founders.includes(address)
        ? { membership: bootstrapMembership(peers) }
        : { contacts: peers }),
    })
    return { node, stopped: node.stopped }
  }

  #attach(id: NodeId, isAlive: () => boolean): Transport {
    const { network, tally } = this.#world
    this.id = id
    const sent = (): number => (tally.messages += 1)
    const inner = network.attach({
      id,
      isAlive,
      sent,
      isLaterVersion: false,
      stalledUntil: () => 0,
    })
    let offers = 0
    return {
      start: (handlers) =>
        inner.start({
          ...handlers,
          onSnapshot: (message, open) => {
            offers += 1
            if (offers > MAX_PENDING_OFFERS)
              this.#world.violated(
                'bounded queues',
                `${this.address} holds ${offers} snapshot offers`,
              )
            const receiving = handlers.onSnapshot(message, async (held) => {
              const { offset, chunks } = await open(held)
              this.transfers += 1
              return { offset, chunks: this.#receive(chunks) }
            })
            return receiving.finally(() => (offers -= 1))
          },
        }),
      send: (message) => (this.shouldDrop(message) ? undefined : inner.send(message)),
      setPeers: inner.setPeers.bind(inner),
      sendSnapshot: (message, open, { signal }) =>
        inner.sendSnapshot(message, open, { signal: this.#withReset(signal) }),
      [Symbol.asyncDispose]: () => inner[Symbol.asyncDispose](),
    }
  }

  #withReset(signal: AbortSignal): AbortSignal {
    if (this.resetsTransfersAfterMs === null) return signal
    const reset = new AbortController()
    this.#world.clock.after(this.resetsTransfersAfterMs, () => reset.abort())
    signal.addEventListener('abort', () => reset.abort())
    return reset.signal
  }

  async *#receive(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    for await (const chunk of chunks) {
      await this.beforeChunk()
      yield chunk
    }
  }

  #record(event: RaftEvent): void {
    if (event.type.startsWith('message-') || event.type.startsWith('entries-')) return
    this.#world.record(`event: ${event.type}`, describeEvent({ ...event, node: this.address }))
  }

  #stopped(cause: unknown): void {
    this.isRemoved = cause instanceof RaftError && cause.code === 'REMOVED'
    if (!this.isRemoved)
      this.#world.violated('no unexpected stop', `${this.address} stopped: ${String(cause)}`)
  }
}

/**
 * Creates a state machine whose snapshots have a constant size, as if clients kept overwriting the
 * same keys.
 */
function createFixedSizeState(bytes: number): StateMachine<null> {
  return {
    durableIndex: 0,
    apply: (commands) => commands.map(() => null),
    async *snapshot() {
      for (let sent = 0; sent < bytes; sent += CHUNK.length) yield CHUNK
    },
    async restore(chunks) {
      let restored = 0
      for await (const chunk of chunks) restored += chunk.length
      if (restored !== bytes) throw new Error(`the snapshot has ${restored} of ${bytes} bytes`)
    },
  }
}
