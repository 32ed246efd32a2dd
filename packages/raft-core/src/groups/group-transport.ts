import { checkMethods } from '../checks.ts'
import type { Closable } from '../contracts/closable.ts'
import type { OpenSnapshot, Transport, TransportHandlers } from '../contracts/transport.ts'
import type { Environment } from '../environment.ts'
import { RaftError } from '../errors.ts'
import type { InstallSnapshot, Message } from '../messages.ts'
import { watchFailure } from '../node/snapshots/snapshot-stream.ts'
import { isBulkMessage } from '../transport/bulk.ts'
import type { NodeId, Peer } from '../types.ts'
import { AbortScope, unlessAborted } from '../waiting.ts'
import type { Links, Listing, Route } from './links.ts'
import { checkGroupName, encodeRecord, Kind, OVERHEAD_BYTES, snapshotEnvelope } from './records.ts'

/** What the groups of a process share. */
export interface GroupHost {
  readonly transport: Transport
  readonly environment: Environment
  readonly links: Links
  /** The groups that have started and are not closed. */
  readonly running: Map<string, GroupTransport>
  readonly id: NodeId
  start(): Promise<void>
}

/** The transport of one group. Its peers are up only while they run the same group. */
export class GroupTransport implements Transport, Closable {
  readonly nodeId: NodeId
  declare readonly maxMessageBytes?: number
  readonly reportsPeerStatus: boolean
  readonly #name: string
  readonly #host: GroupHost
  readonly #routes = new Map<NodeId, Route>()
  readonly #closed = new AbortController()
  #handlers: TransportHandlers | null = null
  #isStarted = false
  #peers: readonly [readonly Peer[], readonly NodeId[]] = [[], []]

  constructor(name: string, host: GroupHost) {
    const nameBytes = checkGroupName(name)
    const { maxMessageBytes, reportsPeerStatus = false } = host.transport
    this.#name = name
    this.#host = host
    this.reportsPeerStatus = reportsPeerStatus
    this.nodeId = host.id
    if (maxMessageBytes !== undefined)
      this.maxMessageBytes = maxMessageBytes - OVERHEAD_BYTES - nameBytes
  }

  get handlers(): TransportHandlers | null {
    return this.#handlers
  }

  async start(handlers: TransportHandlers): Promise<void> {
    const { signal } = this.#closed
    signal.throwIfAborted()
    if (this.#isStarted) throw new TypeError('a transport can be started only once')
    checkMethods('handlers', handlers, ['onMessage', 'onSnapshot', 'onUnreachable'])
    this.#isStarted = true
    await this.#host.start()
    signal.throwIfAborted()
    if (this.#host.running.has(this.#name))
      throw new TypeError(
        `the group ${JSON.stringify(this.#name)} is already running: close its transport first`,
      )
    this.#host.running.set(this.#name, this)
    this.#handlers = handlers
    this.setPeers(...this.#peers)
  }

  setPeers(peers: readonly Peer[], untrusted: readonly NodeId[] = []): void {
    this.#peers = [peers, untrusted]
    const { links } = this.#host
    if (this.#handlers === null) return
    const wanted = new Map(peers.map(({ id, address }) => [id, address]))
    for (const [id, route] of this.#routes) if (!wanted.has(id)) this.#remove(route)
    for (const [id, address] of wanted)
      this.#list(id, { address, isTrusted: !untrusted.includes(id) }, this.#handlers)
    links.announce()
  }

  send(message: Message): void {
    const route = this.#routes.get(message.to)
    if (route === undefined || message.to === this.#host.id) return
    route.hasSent = true
    let record: Uint8Array
    try {
      record = encodeRecord(Kind.message, this.#name, message)
    } catch {
      // As in the network transports, an invalid message counts as lost.
      return route.onLost()
    }
    this.#send(route, record, isBulkMessage(message))
  }

  async sendSnapshot(
    message: InstallSnapshot,
    open: OpenSnapshot,
    options: { readonly signal: AbortSignal },
  ): Promise<void> {
    using scope = new AbortScope(options.signal, this.#closed.signal)
    scope.signal.throwIfAborted()
    const route = this.#routes.get(message.to)
    if (route === undefined) throw new RaftError('UNAVAILABLE', `node ${message.to} is not a peer`)
    if (route.isSendingSnapshot)
      throw new RaftError(
        'UNAVAILABLE',
        `a snapshot transfer to node ${message.to} is already in progress`,
      )
    const offer = snapshotEnvelope(this.#name, message)
    const send = (opening: OpenSnapshot, signal: AbortSignal): Promise<void> =>
      this.#host.transport.sendSnapshot(offer, opening, { signal })
    route.isSendingSnapshot = true
    try {
      await route.link.snapshots.run(route, send, open, scope.signal)
    } finally {
      route.isSendingSnapshot = false
    }
  }

  /** Passes an incoming snapshot to the node. Closing the group fails the transfer. */
  async receiveSnapshot(message: InstallSnapshot, open: OpenSnapshot): Promise<void> {
    const { signal } = this.#closed
    const handlers = this.#handlers
    if (handlers === null) throw signal.reason
    const receiving = handlers.onSnapshot(message, async (held) => {
      const { offset, chunks } = await unlessAborted(open(held), signal)
      return { offset, chunks: watchFailure(chunks, signal).chunks }
    })
    await unlessAborted(receiving, signal)
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  async close(): Promise<void> {
    this.#closed.abort(new RaftError('STOPPED', 'the transport was disposed'))
    if (this.#handlers === null) return
    for (const route of this.#routes.values()) {
      // The process stays connected, so only this record lets the peers fail over immediately.
      if (route.link.id !== this.#host.id)
        this.#send(route, encodeRecord(Kind.absent, this.#name), false)
      this.#remove(route)
    }
    this.#handlers = null
    this.#host.running.delete(this.#name)
    this.#host.links.announce()
  }

  /** A group's members are alike, so the local handlers show whether the peer accepts reordering. */
  #send(route: Route, record: Uint8Array, isBulk: boolean): void {
    const { outbox } = route.link
    if (isBulk || route.handlers.acceptsReordering !== true) outbox.sendBulk(route, record)
    else outbox.sendControl(record)
  }

  #list(id: NodeId, listing: Listing, handlers: TransportHandlers): void {
    const { links, environment } = this.#host
    const link = links.list(id, listing)
    const known = this.#routes.get(id)
    if (known !== undefined) {
      links.unlist(id, known.listing)
      known.listing = listing
      return
    }
    const later = (report: () => void): void =>
      environment.schedule(() => {
        if (this.#routes.get(id) === route) report()
      })
    const route: Route = {
      group: this.#name,
      link,
      handlers,
      listing,
      records: [],
      bytes: 0,
      onLost: () => later(() => handlers.onUnreachable(id)),
      hasSent: false,
      isSendingSnapshot: false,
      wastedSlices: 0,
      wasInterrupted: false,
    }
    this.#routes.set(id, route)
    if (id === this.#host.id) return
    link.routes.add(route)
    if (link.isDown) later(() => handlers.onDown?.(id))
    else link.outbox.sendControl(encodeRecord(Kind.hello, this.#name))
  }

  #remove(route: Route): void {
    const { links } = this.#host
    links.budget.clear(route)
    route.link.routes.delete(route)
    this.#routes.delete(route.link.id)
    links.unlist(route.link.id, route.listing)
  }
}
