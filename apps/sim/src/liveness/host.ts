import {
  describeEvent,
  type Message,
  type NodeId,
  RaftError,
  type RaftEvent,
  type RaftNode,
  type StateMachine,
  type Transport,
  wrapHandlers,
  wrapStateMachine,
  wrapTransport,
} from '@coracle/raft-core'
import { SimulatedHost } from '../harness/host.ts'
import type { Process } from '../harness/process.ts'
import { SequenceMachine } from '../harness/sequence-machine.ts'
import { SimulatedFiles } from '../level/files.ts'
import { type Context, PRODUCTS, type Service } from './products.ts'
import type { World } from './world.ts'

/**
 * The simulation fails if a host has more pending incoming snapshot transfers than this limit. The
 * count includes transfers that the host will reject.
 */
const MAX_PENDING_OFFERS = 5

/** A simulated host with fault injection. */
export class Host extends SimulatedHost<Service, World> {
  id: NodeId = ''
  isRemoved = false
  /** Number of incoming snapshot transfers started. */
  transfers = 0
  /** Number of leadership transfers that this host has started. */
  handovers = 0
  /** If set, outgoing snapshot connections are reset after this delay. */
  resetsTransfersAfterMs: number | null = null
  /** Hook that runs before each incoming snapshot chunk. If it throws, the transfer fails. */
  beforeChunk: () => Promise<void> = async () => {}
  /** Returns true if an outgoing message should be silently dropped. */
  shouldDrop: (message: Message) => boolean = () => false
  /** If set, delays each call of `apply`. */
  beforeApply: ((commands: number) => Promise<void>) | null = null
  /** If set, delays each snapshot, during which no command is applied. */
  beforeSnapshot: (() => Promise<void>) | null = null
  readonly #founders: readonly string[]
  readonly #priority: number
  #stateMachine = new SequenceMachine(this.world)
  #directory: Context['directory'] = { table: new Map(), files: new SimulatedFiles() }

  constructor(world: World, address: string, founders: readonly string[], priority: number) {
    super(world, address)
    this.#founders = founders
    this.#priority = priority
  }

  /** The running node, or null during startup and after a crash. */
  get node(): RaftNode | null {
    return this.running?.node ?? null
  }

  /** Proposes a command of the given size. Returns undefined if the host is down. */
  propose(write: number, bytes?: number): Promise<unknown> | undefined {
    return this.running?.write(write, bytes)
  }

  async read(): Promise<readonly number[] | null> {
    return this.running && (await this.running.read())
  }

  hangNextSnapshot(): void {
    this.#stateMachine.shouldSnapshotHang = true
  }

  start(): void {
    if (this.isUp) return
    const { product, stateBytes } = this.world.plan
    const { table, files } = this.#directory
    // The previous process must not reach the new one's data.
    this.#directory = {
      table: new Map(table),
      files: files.afterPowerFailure({ keepsEntries: true }),
    }
    this.#stateMachine = new SequenceMachine(this.world, stateBytes)
    this.launch({
      main: (process, ready) =>
        PRODUCTS[product]({
          host: this,
          process,
          ready,
          founders: this.#founders,
          leaderPriority: this.#priority,
          machine: this.#stateMachine,
          directory: this.#directory,
          attach: (id) => this.#attach(id, process),
          withFaults: (machine) => this.#withFaults(machine),
          trace: (event) => this.#record(event),
        }),
      exited: (cause) => this.#stopped(cause),
    })
  }

  #withFaults<Result>(machine: StateMachine<Result>): StateMachine<Result> {
    return wrapStateMachine(machine, {
      apply: (commands) =>
        this.beforeApply?.(commands.length).then(() => machine.apply(commands)) ??
        machine.apply(commands),
      prepareSnapshot: () => this.beforeSnapshot?.() ?? machine.prepareSnapshot?.(),
    })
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
    if (event.type === 'message-sent' && event.message === 'timeout-now') this.handovers += 1
    if (event.type.startsWith('message-') || event.type.startsWith('entries-')) return
    this.world.record(`event: ${event.type}`, describeEvent({ ...event, node: this.address }))
  }

  #stopped(cause: unknown): void {
    this.isRemoved = cause instanceof RaftError && cause.code === 'REMOVED'
    if (!this.isRemoved)
      this.world.violated('no unexpected stop', `${this.address} stopped: ${String(cause)}`)
  }
}
