/**
 * A three-node test cluster that records delivered messages, plus helpers that wait for delivery.
 */
import { hasSender, MISSING_SENDER } from '../codec/sender.ts'
import type { Transport, TransportHandlers } from '../contracts/transport.ts'
import type { Heartbeat, Message } from '../messages.ts'
import type { NodeId, Peer } from '../types.ts'
import { SAMPLE_TERM } from './samples.ts'

/** Creates transports that can reach each other. Each test has its own network. */
export interface TransportNetwork extends AsyncDisposable {
  /** Creates a transport at `address`, or at a new address if omitted. */
  transport(id: NodeId, address?: string): Transport
  /** The address of this transport. Called after `start` has resolved. */
  address(transport: Transport): string
}

type OnSnapshot = TransportHandlers['onSnapshot']

type OptionalHandlers = Pick<TransportHandlers, 'acceptsReordering' | 'onUp'>

const DEADLINE_MS = 50_000
export const NODE_IDS: readonly NodeId[] = ['a', 'b', 'c']

/** A test node that wraps a transport and records everything the transport delivers. */
export class Member<Kind extends Transport = Transport> {
  readonly id: NodeId
  readonly transport: Kind
  readonly received: Message[] = []
  readonly unreachable: NodeId[] = []
  readonly down: NodeId[] = []
  /** The sequence number of the last connectivity probe from each peer. */
  readonly lastProbes: Map<NodeId, number> = new Map()
  #probeCount = 0
  #wasSenderMissing = false
  #node: () => TransportHandlers | undefined = () => undefined
  /** Handles the next incoming snapshot. */
  onSnapshot: OnSnapshot = (): Promise<void> =>
    Promise.reject(new Error('no snapshot was expected'))

  constructor(id: NodeId, transport: Kind) {
    this.id = id
    this.transport = transport
  }

  start(optional: OptionalHandlers = {}): Promise<void> {
    return this.transport.start({
      ...optional,
      onMessage: (message) => {
        if (!hasSender(message)) this.#wasSenderMissing = true
        // Connectivity probes are sent repeatedly, so record them separately from test messages.
        if (message.type === 'timeout-now' && message.term !== SAMPLE_TERM)
          this.lastProbes.set(message.from, message.term)
        else this.received.push(message)
        this.#node()?.onMessage(message)
      },
      onSnapshot: (message, open) => (this.#node() ?? this).onSnapshot(message, open),
      onUnreachable: (peer) => this.unreachable.push(peer),
      onDown: (peer) => this.down.push(peer),
    })
  }

  /** Forwards messages and snapshots to the Raft node's handlers while that node is running. */
  forward(node: () => TransportHandlers | undefined): void {
    this.#node = node
  }

  sendProbe(to: NodeId, number: number = 1): void {
    this.transport.send({ type: 'timeout-now', from: this.id, to, term: number })
  }

  /**
   * Sends probe messages to the peer until one arrives. Probes are numbered, so that a delayed
   * probe from an earlier call does not count.
   */
  async reaches(to: Member): Promise<void> {
    const number = ++to.#probeCount
    await eventually(`${this.id} can reach ${to.id}`, () => {
      if (to.#wasSenderMissing) throw new Error(MISSING_SENDER)
      this.sendProbe(to.id, number)
      return (to.lastProbes.get(this.id) ?? 0) >= number
    })
  }

  /** Sends heartbeats with sequence numbers from `first` to `last`. */
  count(to: NodeId, first: number, last: number): void {
    for (let round = first; round <= last; round++)
      this.transport.send(heartbeat(this.id, to, round))
  }

  /** Returns the sequence numbers of the heartbeats received from a peer, in arrival order. */
  rounds(from: NodeId): number[] {
    const beats = this.received.filter(
      (message): message is Heartbeat => message.type === 'heartbeat' && message.from === from,
    )
    return beats.map((message) => message.round)
  }
}

/** A running test cluster with nodes a, b and c. */
export class Cluster implements AsyncDisposable {
  readonly network: TransportNetwork
  readonly #members = new Map<NodeId, Member>()
  readonly #addresses = new Map<NodeId, string>()

  constructor(network: TransportNetwork) {
    this.network = network
  }

  get a(): Member {
    return this.member('a')
  }

  get b(): Member {
    return this.member('b')
  }

  get c(): Member {
    return this.member('c')
  }

  member(id: NodeId): Member {
    const member = this.#members.get(id)
    if (member === undefined) throw new Error(`no node ${id} in this test`)
    return member
  }

  address(id: NodeId): string {
    const address = this.#addresses.get(id)
    if (address === undefined) throw new Error(`node ${id} never started`)
    return address
  }

  peers(): Peer[] {
    return [...this.#addresses].map(([id, address]) => ({ id, address }))
  }

  /** Starts a node at `address`, or at a new address if omitted. */
  async start(id: NodeId, address?: string, optional?: OptionalHandlers): Promise<Member> {
    const member = new Member(id, this.network.transport(id, address))
    this.#members.set(id, member)
    await member.start(optional)
    if (address !== undefined) this.checkAddress(member.transport, address)
    this.#addresses.set(id, this.network.address(member.transport))
    return member
  }

  /** Throws if a started transport does not have the address that it was created for. */
  checkAddress(transport: Transport, requested: string): void {
    const actual = this.network.address(transport)
    if (actual !== requested)
      throw new Error(
        `transport(id, address) must use its second argument: the test requested ${requested}, but the transport is at ${actual}`,
      )
  }

  /** Gives every node the current peer list. */
  updatePeers(): void {
    for (const { transport } of this.#members.values()) transport.setPeers(this.peers())
  }

  /** Waits until messages from `from` reach `to`. */
  async reached(from: NodeId, to: NodeId): Promise<void> {
    await this.member(from).reaches(this.member(to))
  }

  async connect(): Promise<void> {
    this.updatePeers()
    for (const from of this.#members.keys())
      for (const to of this.#members.keys()) if (from !== to) await this.reached(from, to)
  }

  /**
   * Waits until all probe messages sent by `reaches` have arrived. Call this before starting Raft
   * nodes. The probes are TimeoutNow messages, so a late probe would trigger an election.
   */
  async drain(): Promise<void> {
    for (const from of this.#members.values())
      for (const to of this.#members.values()) {
        if (from === to) continue
        from.count(to.id, 1, 1)
        await eventually(`${to.id} has received a heartbeat`, () => to.rounds(from.id).length > 0)
      }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { transport } of this.#members.values()) await transport[Symbol.asyncDispose]()
    await this.network[Symbol.asyncDispose]()
  }
}

/** Registers a test with its own cluster. */
export type ClusterTest = (name: string, body: (cluster: Cluster) => Promise<void>) => void

/** Starts a, b and c, and waits until all are connected. */
export async function openCluster(open: () => Promise<TransportNetwork>): Promise<Cluster> {
  const cluster = new Cluster(await open())
  try {
    for (const id of NODE_IDS) await cluster.start(id)
    await cluster.connect()
    return cluster
  } catch (error) {
    // Open transports would keep the test process alive, and so hide the error.
    await cluster[Symbol.asyncDispose]()
    throw error
  }
}

export function heartbeat(from: NodeId, to: NodeId, round: number): Heartbeat {
  return { type: 'heartbeat', from, to, term: 1, commitIndex: 0, round, address: '' }
}

/** Polls a condition every few milliseconds, with a timeout. */
export async function eventually(what: string, holds: () => boolean): Promise<void> {
  const beats = DEADLINE_MS / 5
  for (let beat = 0; beat < beats; beat++) {
    if (holds()) return
    await pause(beat < 10 ? 0 : 5)
  }
  throw new Error(`timeout while waiting until ${what}`)
}

export function pause(delayMs: number = 5): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, delayMs))
}

/**
 * Waits for the promise to reject, and returns the error. Throws if the promise resolves or times
 * out.
 */
export async function rejection(what: string, promise: Promise<unknown>): Promise<unknown> {
  return settled(
    what,
    promise.then(
      () => Promise.reject(new Error(`${what}: expected a rejection`)),
      (reason: unknown) => reason,
    ),
  )
}

/** Adds a timeout to a promise. */
export async function settled<T>(what: string, promise: Promise<T>): Promise<T> {
  let timer: ReturnType<typeof setTimeout> | undefined
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error(`${what}: it never settled`)), DEADLINE_MS)
  })
  try {
    return await Promise.race([promise, late])
  } finally {
    clearTimeout(timer)
  }
}
