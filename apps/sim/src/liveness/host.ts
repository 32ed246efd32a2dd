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
  type Transport,
  wrapHandlers,
  wrapStateMachine,
  wrapTransport,
} from '@coracle/raft-core'
import { SimulatedHost } from '../harness/host.ts'
import type { Process } from '../harness/process.ts'
import { encodeWrite, SequenceMachine } from '../harness/sequence-machine.ts'
import { ELECTION_MS, KEEP_ENTRIES, SNAPSHOT_BYTES } from './plan.ts'
import type { World } from './world.ts'

/**
 * The simulation fails if a host has more pending incoming snapshot transfers than this limit. The
 * count includes transfers that the host will reject.
 */
const MAX_PENDING_OFFERS = 5

/**
 * A simulated host with fault injection. It runs either a plain Raft node or a `@coracle/cluster`
 * member.
 */
export class Host extends SimulatedHost<RaftNode, World> {
  id: NodeId = ''
  isRemoved = false
  /** Number of incoming snapshot transfers started. */
  transfers = 0
  /** If set, outgoing snapshot connections are reset after this delay. */
  resetsTransfersAfterMs: number | null = null
  /** Hook that runs before each incoming snapshot chunk. If it throws, the transfer fails. */
  beforeChunk: () => Promise<void> = async () => {}
  /** Returns true if an outgoing message should be silently dropped. */
  shouldDrop: (message: Message) => boolean = () => false
  /** If true, `apply` never completes. */
  shouldApplyHang = false
  readonly #founders: readonly string[]
  readonly #priority: number
  #stateMachine = new SequenceMachine(this.world)

  constructor(world: World, address: string, founders: readonly string[], priority: number) {
    super(world, address)
    this.#founders = founders
    this.#priority = priority
  }

  /** The running node, or null during startup and after a crash. */
  get node(): RaftNode | null {
    return this.running
  }

  /** Proposes a command of the given size. Returns undefined if the host is down. */
  propose(write: number, bytes?: number): Promise<unknown> | undefined {
    return this.node?.propose(encodeWrite(write, bytes))
  }

  async read(): Promise<readonly number[] | null> {
    return this.node && (await this.#stateMachine.read(this.node))
  }

  hangNextSnapshot(): void {
    this.#stateMachine.shouldSnapshotHang = true
  }

  start(): void {
    if (this.isUp) return
    this.launch({
      main: async (process, ready) => {
        const { node, stopped } = await this.#startProduct(process)
        ready(node)
        return await stopped
      },
      exited: (cause) => this.#stopped(cause),
    })
  }

  async #startProduct(
    process: Process,
  ): Promise<{ readonly node: RaftNode; readonly stopped: Promise<unknown> }> {
    const { world, address } = this
    const { product, tickMs, stateBytes, snapshotEntries } = world.plan
    const founders = this.#founders
    const attach = (id: NodeId): Transport => this.#attach(id, process)
    const machine = (this.#stateMachine = new SequenceMachine(world, stateBytes))
    const options = {
      stateMachine: wrapStateMachine(machine, {
        apply: (commands) =>
          this.shouldApplyHang ? new Promise(() => {}) : machine.apply(commands),
      }),
      storage: this.openStorage(product === 'cluster' || world.capabilities.storesOwner),
      environment: process.environment,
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
        network: process.clusterNetwork(attach),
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

  #attach(id: NodeId, process: Process): Transport {
    this.id = id
    const inner = process.transport(id)
    let offers = 0
    return wrapTransport(inner, {
      start: (handlers) =>
        inner.start(
          wrapHandlers(handlers, {
            onSnapshot: (message, open) => {
              offers += 1
              if (offers > MAX_PENDING_OFFERS)
                this.world.violated(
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
        ),
      send: (message) => (this.shouldDrop(message) ? undefined : inner.send(message)),
      sendSnapshot: (message, open, { signal }) =>
        inner.sendSnapshot(message, open, { signal: this.#withReset(signal) }),
    })
  }

  #withReset(signal: AbortSignal): AbortSignal {
    if (this.resetsTransfersAfterMs === null) return signal
    const reset = new AbortController()
    this.world.clock.after(this.resetsTransfersAfterMs, () => reset.abort())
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
    this.world.record(`event: ${event.type}`, describeEvent({ ...event, node: this.address }))
  }

  #stopped(cause: unknown): void {
    this.isRemoved = cause instanceof RaftError && cause.code === 'REMOVED'
    if (!this.isRemoved)
      this.world.violated('no unexpected stop', `${this.address} stopped: ${String(cause)}`)
  }
}
