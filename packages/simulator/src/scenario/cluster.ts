import {
  type Entry,
  InvariantError,
  type Membership,
  type Message,
  type NodeId,
  type RaftEvent,
} from '@coracle/raft-core'
import { ALL, matches, type MessageFilter } from './messages.ts'
import { type NodeSettings, type Envelope, ScenarioNode } from './node.ts'

/** Exceeding this many delivery rounds indicates a livelock. */
const MAX_ROUNDS = 1_000

type Options = NodeSettings['options']

export interface ClusterSettings {
  readonly founders: Membership
  /** Returns a node's options. Options can differ between nodes, as during an upgrade. */
  readonly optionsOf: (id: NodeId) => Options
  readonly onEvent: (event: RaftEvent) => void
  readonly onMessage: (message: Message, fate: 'delivered' | 'lost') => void
  readonly tell: (line: string) => void
}

/** The nodes of a scenario and the messages between them. */
export class ScenarioCluster {
  readonly nodes: Map<NodeId, ScenarioNode> = new Map()
  /** Messages in flight, oldest first. */
  #inFlight: Envelope[] = []
  readonly #cuts = new Set<string>()
  #held: MessageFilter[] = []
  #heldBack: Envelope[] = []
  readonly #settings: ClusterSettings

  constructor(settings: ClusterSettings) {
    this.#settings = settings
    for (const id of settings.founders.voters) this.#add(id, settings.founders)
    this.#settle()
  }

  /** Starts an empty node, which waits to be added. */
  addEmptyNode(id: NodeId): void {
    if (this.nodes.has(id)) throw new Error(`node ${id} exists already`)
    this.#add(id, null)
  }

  #add(id: NodeId, founders: Membership | null): void {
    const { tell, onEvent, optionsOf } = this.#settings
    const node = new ScenarioNode({
      id,
      founders,
      place: this.nodes.size,
      options: optionsOf(id),
      onEvent,
      onRead: (read, index) =>
        tell(index < 0 ? `${id} dropped read ${read}` : `${id} may serve read ${read} at ${index}`),
      onApply: (entry) => this.#showApplied(id, entry),
    })
    this.nodes.set(id, node)
    node.start()
  }

  node(id: string): ScenarioNode {
    const node = this.nodes.get(id)
    if (node === undefined) throw new Error(`there is no node ${id}`)
    return node
  }

  /** Runs `action`, and crashes the node if it violates an invariant. */
  guard(node: ScenarioNode, action: () => void): void {
    try {
      action()
    } catch (error) {
      if (!(error instanceof InvariantError)) throw error
      node.crash()
      this.#settings.tell(`${node.id} stopped: ${error.message}`)
    }
  }

  /** Runs every node until it is idle, without delivering messages. */
  #settle(): void {
    for (const node of this.nodes.values())
      if (node.isUp)
        this.guard(node, () => {
          for (const envelope of node.work()) this.#post(envelope)
        })
  }

  #post(envelope: Envelope): void {
    const isHeld = this.#held.some((filter) => matches(filter, envelope.message))
    if (isHeld) this.#heldBack.push(envelope)
    else this.#inFlight.push(envelope)
  }

  /** Delivers messages until none is left. */
  stabilize(): void {
    this.#settle()
    for (let round = 0; this.#inFlight.length > 0; round += 1) {
      if (round > MAX_ROUNDS) throw new Error(`the cluster is not idle after ${MAX_ROUNDS} rounds`)
      this.deliver(ALL)
    }
  }

  /** Delivers the matching in-flight messages and lets the receivers process them. */
  deliver(filter: MessageFilter): void {
    this.#settle()
    const due = this.#take(filter)
    for (const envelope of due) this.#hand(envelope)
    this.#settle()
  }

  #take(filter: MessageFilter): Envelope[] {
    const taken = this.#inFlight.filter(({ message }) => matches(filter, message))
    this.#inFlight = this.#inFlight.filter(({ message }) => !matches(filter, message))
    return taken
  }

  #hand(envelope: Envelope): void {
    const { from, to, type } = envelope.message
    const node = this.node(to)
    const arrives = node.isUp && !this.isCut(from, to)
    this.#settings.onMessage(envelope.message, arrives ? 'delivered' : 'lost')
    if (arrives) this.guard(node, () => node.receive(envelope))
    if (type === 'install-snapshot') this.#snapshotSent(envelope.message, arrives)
  }

  /**
   * Reports the result of a snapshot transfer to the sender. Ordinary messages have no delivery
   * report.
   */
  #snapshotSent({ from, to }: Message, arrived: boolean): void {
    const sender = this.node(from)
    if (sender.isUp) sender.raft.snapshotSent(to, arrived)
    if (!arrived) this.#settings.tell(`${from} failed to send its snapshot to ${to}`)
  }

  /** Duplicates all in-flight messages. */
  repeat(): void {
    this.#settle()
    this.#inFlight = this.#inFlight.flatMap((envelope) => [envelope, envelope])
  }

  /** Reverses the order of the in-flight messages. */
  reverse(): void {
    this.#settle()
    this.#inFlight.reverse()
  }

  /** Messages in flight, oldest first. */
  get mail(): readonly Message[] {
    this.#settle()
    return this.#inFlight.map(({ message }) => message)
  }

  /** Advances one node by one tick. */
  tick(id: NodeId): void {
    const node = this.node(id)
    if (node.isUp) this.guard(node, () => node.tick())
    this.#settle()
  }

  /** Delivers the in-flight messages and advances every node by one tick. */
  advance(): void {
    this.deliver(ALL)
    for (const id of this.nodes.keys()) this.tick(id)
  }

  partition(groups: readonly (readonly NodeId[])[]): void {
    for (const [at, group] of groups.entries())
      for (const other of groups.filter((_, where) => where !== at).flat())
        for (const id of group) this.cut(id, other)
  }

  cut(from: NodeId, to: NodeId): void {
    this.#cuts.add(`${from}>${to}`)
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.#cuts.has(`${from}>${to}`)
  }

  heal(): void {
    this.#cuts.clear()
  }

  /** Starts withholding messages that match the filter. */
  hold(filter: MessageFilter): void {
    this.#settle()
    this.#held.push(filter)
  }

  /**
   * Stops withholding new messages for one filter or for all filters. Messages that were already
   * withheld are not released.
   */
  unhold(filter: MessageFilter): void {
    const { from, to, type } = filter
    const isOther = (held: MessageFilter): boolean =>
      held.from !== from || held.to !== to || held.type !== type
    this.#held = filter === ALL ? [] : this.#held.filter(isOther)
  }

  /**
   * Stops withholding messages that match the filter, and queues the withheld messages for delivery
   * in their original order.
   */
  release(filter: MessageFilter): void {
    this.unhold(filter)
    this.#inFlight.push(...this.#heldBack.filter(({ message }) => matches(filter, message)))
    this.#heldBack = this.#heldBack.filter(({ message }) => !matches(filter, message))
  }

  /** Drops matching in-flight and held messages, and returns the number dropped. */
  drop(filter: MessageFilter): number {
    this.#settle()
    const lost = [
      ...this.#take(filter),
      ...this.#heldBack.filter(({ message }) => matches(filter, message)),
    ]
    this.#heldBack = this.#heldBack.filter(({ message }) => !matches(filter, message))
    for (const { message } of lost) {
      this.#settings.onMessage(message, 'lost')
      if (message.type === 'install-snapshot') this.#snapshotSent(message, false)
    }
    return lost.length
  }

  #showApplied(id: NodeId, entry: Entry): void {
    if (entry.type === 'command')
      this.#settings.tell(`${id} applied ${new TextDecoder().decode(entry.data)} at ${entry.index}`)
  }
}
