import type { DurableStateMachine } from '../contracts/durable-state-machine.ts'
import type { StateMachine } from '../contracts/state-machine.ts'
import type { Storage } from '../contracts/storage.ts'
import type { TransportHandlers } from '../contracts/transport.ts'
import { type RaftNode, startNode } from '../node/node.ts'
import { systemEnvironment } from '../platform/environment.ts'
import { bootstrapMembership, type NodeId } from '../types.ts'
import { wrapTransport } from '../wrap.ts'
import { check } from './check.ts'
import { fakeMachine, fakeTransport, fakeStorage } from './fakes.ts'
import { type Cluster, eventually, NODE_IDS, settled } from './transport-cluster.ts'

type Machine = StateMachine | DurableStateMachine

/** The components under test. Omitted components are replaced with fakes. */
export interface Components {
  /** Opens a node's storage. Called each time the node starts. */
  readonly openStorage?: (id: NodeId) => Promise<Storage> | undefined
  /**
   * Opens a node's state machine. On a restart, `previous` is the instance from before the restart.
   */
  readonly openMachine?: (id: NodeId, previous: Machine | undefined) => Machine | Promise<Machine>
  /**
   * The transports under test, already connected to each other. They stay open when a node
   * restarts.
   */
  readonly network?: Cluster
}

/** Timeouts are long enough that slow I/O cannot trigger an election or fail a request. */
const OPTIONS = {
  tickMs: 10,
  electionTicks: 1_000_000,
  requestTimeoutTicks: 1_000_000,
  maxCommandBytes: 2 ** 30,
  // Disable the in-memory entry cache, and compact the entire log after each snapshot. This forces
  // the nodes to read from storage and to send snapshots.
  maxWindowBytes: 0,
  keepEntries: 0,
  handOver: false,
  checkInvariants: true,
}

/** Starts and stops the Raft nodes a, b and c. */
export class RaftCluster implements AsyncDisposable {
  /** The most recent state machine of each node. */
  readonly machines: Map<NodeId, Machine> = new Map()
  readonly #components: Components
  readonly #fakeStorages = new Map(NODE_IDS.map((id) => [id, fakeStorage()]))
  readonly #storages = new Map<NodeId, Storage>()
  readonly #handlers = new Map<NodeId, TransportHandlers>()
  readonly #nodes = new Map<NodeId, RaftNode>()

  constructor(components: Components) {
    this.#components = components
    for (const id of NODE_IDS) components.network?.member(id).forward(() => this.#handlers.get(id))
  }

  node(id: NodeId): RaftNode {
    const node = this.#nodes.get(id)
    check(node !== undefined, `node ${id} is stopped`)
    return node
  }

  async start(id: NodeId): Promise<void> {
    const { openStorage, openMachine = fakeMachine, network } = this.#components
    const storage = (await openStorage?.(id)) ?? this.#fakeStorages.get(id)!
    this.#storages.set(id, storage)
    const stateMachine = await openMachine(id, this.machines.get(id))
    this.machines.set(id, stateMachine)
    const transport = network?.member(id).transport ?? fakeTransport(this.#handlers)
    const peers = NODE_IDS.map((id) => ({ id, address: network?.address(id) ?? id }))
    const node = await startNode({
      ...OPTIONS,
      // With a custom environment, `close` does not wait for pending calls, which may never complete.
      environment: systemEnvironment(),
      id,
      membership: bootstrapMembership(peers),
      storage,
      stateMachine,
      // A failure of the node fails the test, which reports the cause.
      onWarning() {},
      // The transport is already running, and outlives the node.
      transport: wrapTransport(transport, {
        reportsPeerStatus: false,
        start: async (handlers) => void this.#handlers.set(id, handlers),
        async [Symbol.asyncDispose]() {},
      }),
    })
    this.#nodes.set(id, node)
  }

  async stop(id: NodeId): Promise<void> {
    const resources = [this.#nodes.get(id), this.#storages.get(id)]
    for (const map of [this.#handlers, this.#nodes, this.#storages]) map.delete(id)
    for (const resource of resources) await resource?.[Symbol.asyncDispose]()
  }

  /** Makes the given node start an election. The node's log must be up to date. */
  campaign(id: NodeId): void {
    const { term } = this.node(id).status()
    const from = NODE_IDS.find((other) => other !== id)!
    this.#handlers.get(id)?.onMessage({ type: 'timeout-now', from, to: id, term })
  }

  /** Waits until every running node follows `leader` and has applied its entire log. */
  async converge(leader: NodeId): Promise<void> {
    const what = `all nodes have applied the log of ${leader}`
    const hasConverged = (node: RaftNode): boolean => {
      const status = node.status()
      return (
        status.leader === leader && status.appliedIndex === this.node(leader).status().lastIndex
      )
    }
    await this.wait(
      what,
      eventually(what, () => [...this.#nodes.values()].every(hasConverged)),
    )
  }

  /** Waits for `work`, but rejects as soon as a node fails. */
  wait<T>(what: string, work: Promise<T>): Promise<T> {
    const failures = [...this.#nodes.values()].map(async ({ id, stopped }) => {
      const cause = await stopped
      throw new Error(`node ${id} stopped: ${String(cause)}`, { cause })
    })
    return settled(what, Promise.race([...failures, work]))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(NODE_IDS.map((id) => this.stop(id)))
  }
}
