/** Protocol-independent logic shared by all network transports. */
import { checkMethods, checkObject } from '../arguments/checks.ts'
import type { Closable } from '../contracts/closable.ts'
import type { OpenSnapshot, TransportHandlers } from '../contracts/transport.ts'
import { RaftError } from '../errors.ts'
import type { InstallSnapshot, Message } from '../messages.ts'
import { systemEnvironment } from '../platform/environment.ts'
import { AbortScope } from '../platform/waiting.ts'
import type { NodeId, Peer } from '../types.ts'
import { emitWarning, type Warn } from '../warnings/warnings.ts'
import { type Caller, type CallerHandlers, CallerVerifier } from './caller-verifier.ts'
import { CertificateExpiry } from './certificate-expiry.ts'
import { findUsageMistakes } from './certificate-usage.ts'
import { type CallSelf, DuplicateProbe } from './duplicate-probe.ts'
import { checkExposure } from './exposure.ts'
import type { NetworkTransport } from './network-transport.ts'
import type { ResolvedNetworkOptions } from './options.ts'
import { placeToCall } from './places.ts'
import type { PeerReports, Reconnector } from './reconnector.ts'
import {
  checkListenerRenewal,
  checkRenewal,
  checkTlsTypes,
  findPfxMistake,
  findTlsMistake,
  inboundTls,
  mergeTls,
  outboundTls,
  type PeerTls,
} from './tls-options.ts'

/**
 * Each peer uses three connections: one for control messages, one for log entries and proposals
 * (bulk messages), and one for snapshots. The bulk connection is disabled if `maxConnections` is
 * too low for three connections per peer.
 */
const CONNECTIONS_PER_PEER = 3

/** The low-level networking operations that a specific transport, such as TCP, must implement. */
export interface Wire<Tls extends object> {
  /** Creates the listeners for inbound connections. */
  createInbound(observers: InboundObservers): WireInbound<Tls>
  /**
   * Creates the outbound link to a peer. The link must not connect until `Reconnector.open` is
   * called.
   */
  createLink(peer: Peer, reports: PeerReports): WireLink
  sendSnapshot(transfer: SnapshotTransfer): Promise<void>
  readonly callSelf?: CallSelf
  /** Throws if a key or a certificate is invalid. */
  checkTls(tls: Tls): void
}

/** The callbacks for a node's inbound connections. */
export interface InboundObservers {
  /** Returns the handlers for a caller's traffic, or an Error if its handshake must be rejected. */
  readonly admit: (caller: Caller) => CallerHandlers | Error
  /** Called when a peer's connection opens or closes. */
  readonly onChange: (peer: NodeId) => void
  /**
   * Receives the peer's incarnation id, if the handshake includes one. Called before the connection
   * is reported as open.
   */
  readonly onGreeting: (peer: NodeId, incarnation: string) => void
  /** Returns whether peers should open a separate connection for bulk messages. */
  readonly offersBulk: () => boolean
}

/** A node's listeners and inbound peer connections. */
export interface WireInbound<Tls extends object> {
  listen(): Promise<void>
  address(): string
  setSecureContext(tls: Tls): void
  /** Returns whether there is an open inbound connection from the peer. */
  isHeard(peer: NodeId): boolean
  /**
   * Closes all listeners and connections. If the transport is closed while `listen` is pending,
   * this method is called twice: immediately, and again when `listen` completes.
   */
  close(why: Error): Promise<void>
}

/** The outbound connections that carry messages to one peer. */
export interface WireLink {
  readonly reconnector: Reconnector
  /**
   * True if log entries and proposals use a separate connection to this peer. Required only if the
   * transport's `sendSnapshot` reads this flag.
   */
  readonly hasBulk?: boolean
  send(message: Message): void
  close(why: Error): void
}

export interface SnapshotTransfer {
  readonly message: InstallSnapshot
  /** The receiver's addresses, in the order to try them. */
  readonly addresses: readonly string[]
  /** See {@link WireLink.hasBulk}. */
  readonly hasBulk?: boolean
  readonly open: OpenSnapshot
  readonly signal: AbortSignal
}

/**
 * Creates a transport on top of the networking operations in `wire`. The transport and `wire` must
 * share the same `options` object, because `renewTls` modifies that object.
 */
export function peerTransport<Tls extends PeerTls>(
  options: ResolvedNetworkOptions<Tls>,
  wire: Wire<Tls>,
): NetworkTransport<Tls> & Closable {
  return new PeerTransport(options, wire)
}

class PeerTransport<Tls extends PeerTls> implements NetworkTransport<Tls> {
  readonly #options: ResolvedNetworkOptions<Tls>
  readonly #wire: Wire<Tls>
  readonly #warn: Warn
  readonly #callers: CallerVerifier
  readonly #expiry: CertificateExpiry
  readonly #duplicates: DuplicateProbe | undefined
  readonly #links = new Map<NodeId, WireLink>()
  /** Peers with a snapshot transfer in progress. */
  readonly #sending = new Set<NodeId>()
  readonly #stopped = new AbortController()
  #handlers: TransportHandlers | null = null
  #inbound: WireInbound<Tls> | null = null
  /** The TLS options with which the listeners were created. */
  #initialTls: Tls | null = null
  #disposal: Promise<void> | null = null
  readonly reportsPeerStatus = true

  constructor(options: ResolvedNetworkOptions<Tls>, wire: Wire<Tls>) {
    this.#options = options
    this.#wire = wire
    this.#warn = options.warn ?? emitWarning
    checkTlsTypes(options.tls ?? {}, options.warn)
    const mistake = findTlsMistake(options)
    if (mistake !== null) this.#warn(mistake, 'TLS_OPTION')
    const isConnected = (peer: NodeId): boolean =>
      this.#links.get(peer)?.reconnector.isConnected ?? false
    const clock = systemEnvironment()
    this.#callers = new CallerVerifier({ options, isConnected, clock })
    this.#expiry = new CertificateExpiry(`node ${options.id}`, clock, this.#warn)
    this.#duplicates =
      wire.callSelf && new DuplicateProbe(wire.callSelf, clock, this.#stopped.signal, this.#warn)
  }

  get nodeId(): NodeId {
    return this.#options.id
  }

  get maxMessageBytes(): number {
    return this.#options.maxMessageBytes
  }

  async isRunningAt(
    address: string,
    options?: { readonly isBestEffort?: boolean },
  ): Promise<boolean> {
    return (await this.#duplicates?.finds(address, options?.isBestEffort)) ?? false
  }

  certificateExpirySeconds(): number | null {
    return this.#expiry.remainingSeconds()
  }

  async start(handlers: TransportHandlers): Promise<void> {
    const { signal } = this.#stopped
    signal.throwIfAborted()
    if (this.#inbound !== null) throw new TypeError('a transport can be started only once')
    checkMethods('handlers', handlers, ['onMessage', 'onSnapshot', 'onUnreachable'])
    const inbound = this.#wire.createInbound({
      admit: (caller) => this.#callers.admit(caller, handlers),
      onChange: (peer) => this.#links.get(peer)?.reconnector.hurry(),
      onGreeting: (peer, incarnation) => this.#links.get(peer)?.reconnector.greeted(incarnation),
      offersBulk: () =>
        handlers.acceptsReordering === true &&
        this.#options.maxConnections >= CONNECTIONS_PER_PEER * this.#links.size,
    })
    this.#inbound = inbound
    this.#initialTls = this.#options.tls
    this.#handlers = handlers
    await inbound.listen()
    // If the transport was disposed during `listen`, close any listeners that opened afterwards.
    if (signal.aborted) await inbound.close(signal.reason)
    signal.throwIfAborted()
    for (const link of this.#links.values()) link.reconnector.open()
    this.#watchCertificates()
  }

  address(): string {
    if (this.#inbound === null) throw new TypeError('the transport is not started')
    return this.#inbound.address()
  }

  renewTls(renewal: Tls): void {
    if (this.#options.tls === null)
      throw new TypeError('cannot renew the certificate of a transport without TLS')
    checkObject('tls', renewal)
    checkRenewal(renewal, this.#options.warn)
    const tls = mergeTls(this.#options.tls, renewal)
    // Validate first, so that an invalid certificate has no effect.
    checkExposure({ ...this.#options, tls })
    if (this.#initialTls !== null) checkListenerRenewal(this.#initialTls, tls)
    this.#wire.checkTls(tls)
    this.#inbound?.setSecureContext(inboundTls(tls))
    this.#options.tls = tls
    const mistake = findPfxMistake(tls)
    if (mistake !== null) this.#warn(mistake, 'TLS_OPTION')
    if (this.#inbound !== null && !this.#stopped.signal.aborted) this.#watchCertificates()
  }

  setPeers(peers: readonly Peer[], untrusted: readonly NodeId[] = []): void {
    if (this.#stopped.signal.aborted) return
    const members = peers.filter(({ id }) => !untrusted.includes(id))
    this.#callers.setPeers(members)
    this.#options.warnings?.setPeers(members, (id) => this.#inbound?.isHeard(id) ?? false)
    for (const peer of members) this.#checkAddress(peer)
    const wanted = new Map(peers.map(({ id, address }) => [id, address]))
    wanted.delete(this.#options.id)
    for (const [id, link] of this.#links) {
      if (wanted.get(id) === link.reconnector.address) continue
      link.close(new Error('the address of the peer changed, or the peer was removed'))
      this.#links.delete(id)
    }
    for (const [id, address] of wanted) if (!this.#links.has(id)) this.#addLink({ id, address })
  }

  send(message: Message): void {
    this.#links.get(message.to)?.send(message)
  }

  async sendSnapshot(
    message: InstallSnapshot,
    open: OpenSnapshot,
    options: { readonly signal: AbortSignal },
  ): Promise<void> {
    options.signal.throwIfAborted()
    this.#stopped.signal.throwIfAborted()
    const { to: peer } = message
    const link = this.#links.get(peer)
    if (this.#handlers === null) throw new RaftError('UNAVAILABLE', 'the transport is not started')
    if (link === undefined) throw new RaftError('UNAVAILABLE', `node ${peer} is not a peer`)
    if (this.#sending.has(peer))
      throw new RaftError(
        'UNAVAILABLE',
        `a snapshot transfer to node ${peer} is already in progress`,
      )
    this.#sending.add(peer)
    const scope = new AbortScope(options.signal, this.#stopped.signal)
    try {
      const { reconnector, hasBulk = false } = link
      const addresses = reconnector.addresses()
      await this.#wire.sendSnapshot({ message, addresses, hasBulk, open, signal: scope.signal })
    } finally {
      scope.abort()
      this.#sending.delete(peer)
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  close(): Promise<void> {
    this.#disposal ??= this.#dispose()
    return this.#disposal
  }

  async #dispose(): Promise<void> {
    const why = new RaftError('STOPPED', 'the transport was disposed')
    this.#stopped.abort(why)
    this.#expiry.close()
    for (const link of this.#links.values()) link.close(why)
    this.#links.clear()
    await this.#inbound?.close(why)
  }

  #watchCertificates(): void {
    const { tls } = this.#options
    if (tls === null) return
    const [inbound, outbound] = [inboundTls(tls), outboundTls(tls)]
    this.#expiry.watch([inbound, outbound])
    // The peers are assumed to verify what this node verifies.
    const verifiesCallers = inbound.requestCert && inbound.rejectUnauthorized
    const mistakes = [
      ...(outbound.rejectUnauthorized ? findUsageMistakes(inbound, 'serverAuth') : []),
      ...(verifiesCallers ? findUsageMistakes(outbound, 'clientAuth') : []),
    ]
    for (const each of mistakes) this.#warn(`node ${this.nodeId} ${each}`, 'CERTIFICATE_USAGE')
  }

  /** Warns about a new address that can never work. */
  #checkAddress({ id, address }: Peer): void {
    if (id === this.#options.id || address === this.#links.get(id)?.reconnector.address) return
    try {
      if (address !== '') for (const each of address.split(',')) placeToCall(each, this.#options)
    } catch (error) {
      this.#warn(`cannot connect to node ${id}: ${(error as Error).message}`, 'INVALID_ADDRESS')
    }
  }

  #addLink(peer: Peer): void {
    const link = this.#wire.createLink(peer, {
      onLost: (id) => this.#handlers?.onUnreachable(id),
      onDown: (id) => this.#handlers?.onDown?.(id),
      onUp: (id) => this.#handlers?.onUp?.(id),
      isHeard: (id) => this.#inbound?.isHeard(id) ?? false,
    })
    this.#links.set(peer.id, link)
    if (this.#handlers !== null) link.reconnector.open()
  }
}
