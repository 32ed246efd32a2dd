/** Passes the incoming traffic and the peer events of a shared transport to its groups. */
import { CodecError, Reader } from '../codec/bytes.ts'
import { decodeMessage, type Ends, mayHaveCommands } from '../codec/messages.ts'
import type { OpenSnapshot, TransportHandlers } from '../contracts/transport.ts'
import { RaftError } from '../errors.ts'
import type { InstallSnapshot, Message } from '../messages.ts'
import type { NodeId } from '../types.ts'
import type { Warn } from '../warnings.ts'
import type { GroupHost } from './group-transport.ts'
import { decodeRecords, encodeRecord, type GroupRecord, Kind } from './records.ts'

/** A group that a peer has contacted, and that is not running in this process. */
export interface StoppedGroup {
  readonly name: string
  readonly from: NodeId
  /**
   * True if the sender is creating the group, or leads it and has nothing on record from this process.
   * Otherwise, this process may have voted or stored entries before. Unless its directory is known to
   * be intact, pass this value as the group's `createIfMissing`.
   */
  readonly mayCreate: boolean
}

const REPORT_INTERVAL_MS = 1_000
/** Limits the stopped groups that are reported per interval, and the peers that are warned about. */
const MAX_REMEMBERED = 10_000

export class Dispatcher implements TransportHandlers {
  readonly acceptsReordering = true
  readonly #host: GroupHost
  readonly #onStoppedGroup: (group: StoppedGroup) => void
  readonly #warn: Warn
  readonly #reported = new Set<string>()
  #reportedSinceMs = -Infinity
  readonly #warned = new Set<NodeId>()

  constructor(host: GroupHost, onStoppedGroup: (group: StoppedGroup) => void, warn: Warn) {
    this.#host = host
    this.#onStoppedGroup = onStoppedGroup
    this.#warn = warn
  }

  readonly onMessage = (message: Message): void => {
    if (message.type !== 'propose' || message.groups === undefined)
      return this.#warnOnce(
        message.from,
        'it runs a node without groups. Check its address, or give it a shared transport',
      )
    const link = this.#host.links.get(message.from)
    if (link !== undefined) link.isDown = false
    try {
      for (const record of decodeRecords(message.groups)) this.#receive(record, message)
    } catch (error) {
      if (!(error instanceof CodecError)) throw error
      this.#warnOnce(message.from, error.message)
    }
  }

  readonly onSnapshot = async (offer: InstallSnapshot, open: OpenSnapshot): Promise<void> => {
    const [record] = decodeRecords(offer.groups ?? new Uint8Array())
    const message = record && decodeMessage(record.body, { from: offer.from, to: offer.to })
    const group = record && this.#host.running.get(record.group)
    if (group === undefined || message?.type !== 'install-snapshot')
      throw new RaftError('UNAVAILABLE', 'the snapshot does not belong to a running group')
    await group.receiveSnapshot(message, open)
  }

  readonly onUnreachable = (peer: NodeId): void => {
    const link = this.#host.links.get(peer)
    if (link === undefined) return
    link.outbox.acknowledge()
    this.#host.links.switchAddress(link)
    for (const route of link.routes) {
      if (route.hasSent) route.handlers.onUnreachable(peer)
      route.hasSent = false
    }
  }

  readonly onDown = (peer: NodeId): void => {
    const link = this.#host.links.get(peer)
    if (link === undefined) return
    link.isDown = true
    link.outbox.acknowledge()
    for (const { handlers } of link.routes) handlers.onDown?.(peer)
    this.#host.links.switchAddress(link)
  }

  readonly onUp = (peer: NodeId): void => {
    const link = this.#host.links.get(peer)
    if (link === undefined) return
    link.isDown = false
    link.failingSinceMs = null
    link.outbox.acknowledge()
    for (const { group } of link.routes) link.outbox.sendControl(encodeRecord(Kind.hello, group))
  }

  #receive({ kind, group, body }: GroupRecord, { from, to }: Ends): void {
    const outbox = this.#host.links.get(from)?.outbox
    if (kind === Kind.mark)
      return outbox?.sendControl(encodeRecord(Kind.echo, '', new Reader(body).u64()))
    if (kind === Kind.echo) return outbox?.acknowledge(new Reader(body).u64())
    const handlers = this.#host.running.get(group)?.handlers ?? null
    if (handlers === null && (kind === Kind.message || kind === Kind.hello))
      outbox?.sendControl(encodeRecord(Kind.absent, group))
    if (kind === Kind.message) {
      const message = decodeOwned(body, { from, to })
      if (message === null || message.type === 'install-snapshot') return
      if (handlers === null) this.#reportStopped(group, message)
      else handlers.onMessage(message)
    } else if (kind === Kind.absent) {
      handlers?.onUnreachable(from)
      handlers?.onDown?.(from)
    } else if (handlers !== null && (kind === Kind.hello || kind === Kind.present)) {
      if (kind === Kind.hello) outbox?.sendControl(encodeRecord(Kind.present, group))
      handlers.onUp?.(from)
    }
  }

  #reportStopped(name: string, message: Message): void {
    const mayCreate = allowsCreation(message)
    if (mayCreate === null) return
    const nowMs = this.#host.environment.now()
    if (nowMs - this.#reportedSinceMs >= REPORT_INTERVAL_MS) {
      this.#reported.clear()
      this.#reportedSinceMs = nowMs
    }
    if (this.#reported.has(name) || this.#reported.size >= MAX_REMEMBERED) return
    this.#reported.add(name)
    this.#onStoppedGroup({ name, from: message.from, mayCreate })
  }

  #warnOnce(peer: NodeId, reason: string): void {
    if (this.#warned.has(peer) || this.#warned.size >= MAX_REMEMBERED) return
    this.#warned.add(peer)
    this.#warn(`messages from ${JSON.stringify(peer)} are dropped: ${reason}`)
  }
}

/**
 * Returns null for messages that show nothing about the receiver. A leader or candidate sends one of the
 * other types regularly. A heartbeat's commit index is capped at what the receiver has acknowledged.
 */
function allowsCreation(message: Message): boolean | null {
  if (message.type === 'heartbeat') return message.commitIndex === 0
  if (message.type === 'pre-vote' || message.type === 'request-vote')
    return message.clusterId === undefined
  return null
}

/** Copies commands, which would otherwise keep the whole envelope in memory, with other groups' data. */
function decodeOwned(body: Uint8Array, ends: Ends): Message | null {
  return decodeMessage(mayHaveCommands(body) ? body.slice() : body, ends)
}
