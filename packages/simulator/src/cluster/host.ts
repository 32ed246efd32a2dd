import {
  type DurableStateMachine,
  type Environment,
  type Membership,
  type NodeId,
  type NodeOptions,
  type Peer,
  type Position,
  RaftError,
  type RaftEvent,
  type RaftNode,
  recoverCluster,
  type Recovery,
  startNode,
  type Storage,
} from '@coracle/raft-core'
import { isDiskError } from '../disk/content.ts'
import type { Disk } from '../disk/disk.ts'
import type { VirtualFiles } from '../disk/virtual-files.ts'
import type { Random } from '../environment/random.ts'
import type { VirtualClock } from '../environment/virtual-clock.ts'
import { virtualEnvironment } from '../environment/virtual-environment.ts'
import type { Network, Endpoint } from '../network/network.ts'
import type { Ending, Life, Observer, Request } from '../observers/observer.ts'
import { DurableMachine, LogStorage } from '../machine/durable-machine.ts'
import { emptySnapshot, ObservedMachine } from '../machine/observed-machine.ts'
import { copySnapshot, MachineOnFiles, StateOnFiles } from '../machine/machine-on-files.ts'
import type { AnyWorkload, TestedMachine } from '../workload/workload.ts'
import { writeOrigin } from './origin.ts'

export interface HostParts {
  readonly id: NodeId
  readonly clock: VirtualClock
  readonly random: Random
  readonly disk: Disk
  readonly network: Network
  /** The founding membership; null for a node that waits to be added. */
  readonly founders: Membership | null
  /** Through these peers, a node that waits to be added finds the cluster. */
  readonly contacts: readonly Peer[]
  readonly options: Partial<NodeOptions>
  /** The position before the founding entry. */
  readonly origin: Position
  /** Clock drift: how much longer a tick takes here than it should; 1 is exact. */
  readonly drift: number
  /** It speaks a later version of the protocol than the others. */
  readonly isLaterVersion: boolean
  /** It speaks an earlier version of the protocol. */
  readonly isEarlierVersion: boolean
  /** The mean duration of a turn of the event loop. */
  readonly turnMs: number
  /** For a state machine that keeps its state in files. */
  readonly files: VirtualFiles
  readonly workload: AnyWorkload
  /** The state machine keeps its snapshots itself. */
  readonly isDurable: boolean
  /** The mean latency of a call to the state machine; 0 for synchronous answers. */
  readonly applyMs: number
  readonly observer: Required<Observer>
  readonly sent: (message: Uint8Array) => void
  readonly ticked: () => void
  readonly traced: (event: RaftEvent) => void
  /** The node learned that it was removed from the cluster, and stopped. */
  readonly removed: () => void
  /** The node stopped, and no injected fault explains it. */
  readonly failed: (cause: unknown) => void
}

/** One life of a node: from a start to a crash or shutdown. */
interface Running extends Life {
  readonly machine: ObservedMachine
  /** The state machine under test, if it keeps its state in files. */
  readonly onFiles: DurableStateMachine | undefined
  readonly environment: Environment
  isAlive: boolean
  node: RaftNode | null
  storage: Storage | null
  readonly open: Map<Request, (ending: Ending) => void>
}

/** One machine of the cluster. It can lose power, stall, and restart. */
export class Host {
  readonly id: NodeId
  readonly disk: Disk
  readonly #parts: HostParts
  readonly #state: StateOnFiles
  #running: Running | null = null
  /** Where the state of another node is copied to, while this one is stopped. */
  #copying: VirtualFiles | null = null
  #lives = 0
  #stalledUntil = 0
  #applyMs: number
  /** The role as last traced: cheaper than `status()`, and read all the time. */
  #leads = false

  constructor(parts: HostParts) {
    this.id = parts.id
    this.#applyMs = parts.applyMs
    this.disk = parts.disk
    this.#parts = parts
    this.#state = new StateOnFiles(parts.files, parts.origin.index)
  }

  get isOn(): boolean {
    return this.#running !== null
  }

  /** The running node, once it has started. */
  get node(): RaftNode | null {
    return this.#running?.node ?? null
  }

  /** Whether the node considers itself the leader. */
  get leads(): boolean {
    return this.#leads && this.node !== null
  }

  /** The state machine that clients of this node read from. */
  get machine(): TestedMachine<unknown, unknown> | null {
    return this.#running?.machine.inner ?? null
  }

  get leaderPriority(): number {
    return this.#parts.options.leaderPriority ?? 1
  }

  get isEarlierVersion(): boolean {
    return this.#parts.isEarlierVersion
  }

  get drift(): number {
    return this.#parts.drift
  }

  /** Recovers this node's disk as a new cluster of this node alone. The node must be down. */
  async recover(): Promise<Recovery> {
    const { observer } = this.#parts
    // A crash may have left a later snapshot in the files, which the properties do not know.
    this.#state.backups.get(this.disk.snapshotIndex)?.()
    this.#copying = null
    const life: Life = { id: this.id, number: this.#lives, disk: this.disk }
    const storage = this.disk.open({
      persisted: (batch) => observer.persisted(life, batch),
      corrupted: () => {},
    })
    const members = [{ id: this.id, address: this.id }]
    const recovery = await recoverCluster(storage, { id: this.id, members, commitUncertain: true })
    await storage[Symbol.asyncDispose]()
    return recovery
  }

  /** Prepares the disk of a founder, before its first life. */
  writeOrigin(founders: Membership): Promise<void> {
    const { origin, workload } = this.#parts
    return writeOrigin(this.disk, { origin, founders, chunks: emptySnapshot(workload.open()) })
  }

  turnOn(): void {
    if (this.#running !== null) return
    const { observer, random, workload, files, isDurable } = this.#parts
    this.#lives += 1
    this.#copying = null
    this.#leads = false
    const environment = this.#environment((): boolean => life.isAlive)
    const onFiles = isDurable ? workload.openOnFiles?.(files.open(), environment) : undefined
    const life: Running = {
      environment,
      onFiles,
      id: this.id,
      number: this.#lives,
      disk: this.disk,
      isAlive: true,
      node: null,
      storage: null,
      open: new Map(),
      machine: new ObservedMachine(
        onFiles ?? workload.open(),
        {
          applied: (command) => life.isAlive && observer.applied(life, command),
          reached: (index, print) => life.isAlive && observer.reached(life, index, print),
          digested: (index, digest) => life.isAlive && observer.digested(life, index, digest),
          restored: (index, print) => life.isAlive && observer.restored(life, index, print),
          work: () => this.#work(life),
        },
        { random, originIndex: this.#parts.origin.index },
      ),
    }
    this.#running = life
    observer.started(life)
    this.#start(life).catch((error: unknown) => this.#stopped(life, error))
  }

  /** Power loss: unsynced writes are lost, and open requests have no outcome. */
  turnOff(): void {
    const life = this.#running
    if (life === null) return
    this.#running = null
    life.isAlive = false
    this.#parts.network.leave(this.id)
    this.disk.crash()
    this.#parts.files.crash()
    for (const settle of life.open.values()) settle({ type: 'lost' })
  }

  /** Graceful shutdown: answers the open requests, then turns off. */
  async shutDown(): Promise<void> {
    const life = this.#running
    if (life === null || life.node === null) return
    await life.node[Symbol.asyncDispose]()
    try {
      await life.storage?.[Symbol.asyncDispose]()
    } catch (cause) {
      this.#parts.failed(cause)
    }
    if (life.isAlive) this.turnOff()
  }

  /** Flips a stored bit of the log or of the state. */
  rot(): void {
    const { files, random } = this.#parts
    if (this.#state.headers.size > 0 && random.chance(0.5)) files.rot()
    else this.disk.rot()
  }

  /** Restores every bit. */
  repair(): void {
    this.disk.repair()
    this.#parts.files.repair()
  }

  get hasCorruptState(): boolean {
    return this.#parts.files.isCorrupt
  }

  /**
   * Replaces the files of this stopped node by the newest snapshot of a running one. Nothing changes if
   * that is behind, if a disk fails, if its crash takes files away, or if this node starts meanwhile.
   */
  async copyStateFrom(source: Host): Promise<void> {
    const { workload, files } = this.#parts
    const sender = source.node === null ? null : source.#running
    const from = sender?.onFiles
    if (this.isOn || from === undefined || this.#state.headers.size === 0) return
    const copy = files.sibling()
    this.#copying = copy
    const isStopped = (): boolean => this.#copying === copy
    const to = workload.openOnFiles?.(copy.open(), this.#environment(isStopped))
    try {
      const index = to === undefined ? 0 : await copySnapshot(from, to)
      const header = source.#state.headers.get(index)
      if (header === undefined || index < this.disk.snapshotIndex || !isStopped()) return
      this.#state.headers.set(index, header)
      files.replaceBy(copy)
    } catch (error) {
      // A process that has ended reads nothing, and its successor may have removed the files.
      if (sender?.isAlive === false) return
      if (!isDiskError(error) && !source.#parts.files.explains(error)) this.#parts.failed(error)
    }
  }

  endDiskFaults(): void {
    this.disk.endFaults()
    this.#parts.files.endFaults()
  }

  /** Stalls the event loop. */
  stall(timeMs: number): void {
    this.#stalledUntil = Math.max(this.#stalledUntil, this.#parts.clock.now + timeMs)
  }

  /** Ends a stall, and makes the state machine fast. */
  endStall(): void {
    this.#stalledUntil = 0
    this.#applyMs = Math.min(this.#applyMs, 0.1)
  }

  /** Whether a request of this kind is still open at this node. */
  hasOpenRequest(kind: Request['kind']): boolean {
    return [...(this.#running?.open.keys() ?? [])].some((request) => request.kind === kind)
  }

  /** Sends a request to the node and observes its outcome; null if no node runs. */
  request<Answer>(
    kind: Request['kind'],
    number: number,
    send: (node: RaftNode) => Promise<Answer>,
    positionOf: (answer: Answer) => { readonly index: number; readonly term: number },
    about: Partial<Pick<Request, 'newcomers' | 'expectedIndex' | 'consistency'>> = {},
  ): Promise<{ readonly ending: Ending; readonly answer: Answer | null }> | null {
    const life = this.#running
    if (life === null || life.node === null) return null
    const { observer, clock } = this.#parts
    const request: Request = {
      kind,
      life,
      number,
      newcomers: [],
      expectedIndex: null,
      consistency: 'linearizable',
      calledAt: clock.now,
      ...about,
    }
    observer.asked(request)
    return new Promise((resolve) => {
      const settle = (ending: Ending, answer: Answer | null): void => {
        if (!life.open.delete(request)) return
        observer.answered(request, ending)
        resolve({ ending, answer })
      }
      life.open.set(request, (ending) => settle(ending, null))
      send(life.node as RaftNode).then(
        (answer) => settle({ type: 'done', ...positionOf(answer) }, answer),
        (error: unknown) => {
          // A server stops when a read finds a corrupted file.
          if (this.#parts.files.explains(error)) this.#stopped(life, error)
          settle({ type: 'failed', code: codeOf(error) }, null)
        },
      )
    })
  }

  /** The latency of a state machine call. After a power loss it never resolves. */
  #work(life: { readonly isAlive: boolean }): Promise<void> | null {
    if (this.#applyMs === 0) return null
    const { clock, random } = this.#parts
    const time = random.exponential(this.#applyMs)
    return new Promise((resolve) => clock.after(time, () => life.isAlive && resolve()))
  }

  async #start(life: Running): Promise<void> {
    const { founders, contacts, options, network, observer, traced, isDurable } = this.#parts
    const endpoint: Endpoint = {
      id: this.id,
      isLaterVersion: this.#parts.isLaterVersion,
      isEarlierVersion: this.#parts.isEarlierVersion,
      isAlive: () => life.isAlive,
      stalledUntil: () => this.#stalledUntil,
      sent: (message, bytes) => {
        this.#parts.sent(bytes)
        observer.sent(life, message)
      },
    }
    const storage = this.disk.open({
      persisted: (batch) => observer.persisted(life, batch),
      corrupted: () => this.#expectStop(life),
    })
    life.storage = storage
    const node = await startNode({
      ...options,
      id: this.id,
      ...(founders === null ? { contacts } : { membership: founders }),
      storage: isDurable ? new LogStorage(storage) : storage,
      transport: network.attach(endpoint),
      stateMachine: isDurable ? this.#durableMachine(life, storage) : life.machine,
      environment: life.environment,
      checkInvariants: true,
      handOver: true,
      trace: (event) => {
        if (!life.isAlive) return
        if (event.type === 'role-changed') this.#leads = event.role === 'leader'
        traced(event)
        observer.happened(life, event)
      },
    })
    life.node = node
    const cause = await node.stopped
    if (cause !== null) this.#stopped(life, cause)
  }

  #durableMachine(
    { machine: observed, onFiles: inner }: Running,
    disk: Storage,
  ): DurableStateMachine {
    if (inner === undefined) return new DurableMachine(observed, disk)
    return new MachineOnFiles({ inner, observed, disk, state: this.#state })
  }

  /** A disk failure or its own removal stops a node, as it should. Any other reason is a violation. */
  #stopped(life: Running, cause: unknown): void {
    if (!life.isAlive) return
    const isRemoved = cause instanceof RaftError && cause.code === 'REMOVED'
    const isInjected = isDiskError(cause) || this.#parts.files.explains(cause)
    if (!isInjected && !isRemoved) this.#parts.failed(cause)
    this.turnOff()
    if (isRemoved) this.#parts.removed()
  }

  /** A node must stop when it reads corrupt data. */
  #expectStop(life: Running): void {
    this.#parts.clock.after(0, () => {
      if (life.isAlive) this.#parts.failed(new Error('the node kept running after a corrupt read'))
    })
  }

  #environment(isAlive: () => boolean): Environment {
    return virtualEnvironment({ ...this.#parts, isAlive, stalledUntil: () => this.#stalledUntil })
  }
}

function codeOf(error: unknown): string {
  if (error instanceof RaftError) return error.code
  return error instanceof Error ? error.name : String(error)
}
