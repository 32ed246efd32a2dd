/** Test nodes that use a network transport and record its trace events. */
import type { TransportHandlers } from '../contracts/transport.ts'
import type { TransportEvent } from '../logging/trace.ts'
import type { NetworkTransport } from '../transport/network-transport.ts'
import type { NetworkTransportOptions } from '../transport/options.ts'
import type { Peer } from '../types.ts'
import type { TestFunction } from './check.ts'
import { eventually, Member } from './transport-cluster.ts'

/** A key and a self-signed certificate, both in PEM. */
export interface Certified {
  readonly key: string
  readonly cert: string
}

/** The TLS options that the suite uses, with the same meaning as in Node's `tls`. */
export interface SuiteTls extends Certified {
  /** The trusted CA certificates, concatenated in PEM format. */
  readonly ca: string
  readonly checkServerIdentity?: (host: string) => Error | undefined
  /**
   * Authorizes an inbound connection after the TLS handshake. The connection is closed unless the
   * returned promise resolves to true.
   */
  readonly checkCaller?: (caller: SecureCaller) => Promise<boolean>
  /** The certificate for outbound connections. */
  readonly whenCalling?: Certified
}

interface SecureCaller {
  getPeerX509Certificate(): { readonly subject: string } | undefined
}

export type SuiteOptions = NetworkTransportOptions<SuiteTls>
export type OpenNetworkTransport = (options: SuiteOptions) => NetworkTransport<SuiteTls>

/** Suite options: the transport under test and platform-specific helpers. */
export interface NetworkTransportConformance {
  /** Registers a test. Compatible with `test` from Vitest, `node:test` and similar runners. */
  readonly test: TestFunction
  readonly open: OpenNetworkTransport
  /** Returns an unused address on 127.0.0.1. */
  readonly vacantAddress: () => Promise<string>
  /**
   * Registers the tests that need Unix socket files. Default: `test`. On Windows, which has none,
   * pass a function that reports the test as skipped, such as `test.skip`.
   */
  readonly unixSocketTest?: TestFunction
  /**
   * Returns an unused path for a Unix socket, without spaces or commas. macOS allows 103 bytes.
   * Only the tests of `unixSocketTest` call it.
   */
  readonly vacantPath: () => Promise<string>
  readonly isThere: (path: string) => boolean
  /** Whether the transport supports `onDown`. Default false. */
  readonly reportsDown?: boolean
  /**
   * Enables the tests for caller verification: the host name in a caller's certificate, every way
   * for `checkCaller` to reject, and the options that `renewTls` must keep. Default false.
   */
  readonly verifiesCallers?: boolean
  /** Generates a key and a self-signed certificate for the given name and IPv4 address. */
  readonly certify: (name: string, ip: string) => Certified
  /**
   * Starts a TCP proxy to the given address. The proxy must list its connections, oldest first.
   *
   * This option enables additional tests. They require a transport that supports `onDown` and sends
   * log entries on a separate connection.
   */
  readonly startProxy?: (
    address: string,
  ) => Promise<
    Disposable & { readonly address: string; readonly connections: readonly ProxiedConnection[] }
  >
}

/**
 * A connection through the test proxy. Tests throttle each direction by setting `bytesPerMs`: 0
 * blocks all data, and Infinity removes the limit.
 */
export type ProxiedConnection = Readonly<Record<'toServer' | 'toClient', { bytesPerMs: number }>>

export const ANY_PORT = { host: '127.0.0.1', port: 0 }

export class NetworkNode extends Member<NetworkTransport<SuiteTls>> {
  readonly events: TransportEvent[]

  constructor(id: string, transport: NetworkTransport<SuiteTls>, events: TransportEvent[]) {
    super(id, transport)
    this.events = events
  }

  get address(): string {
    return this.transport.address()
  }

  /** Sets this node's peers. */
  setPeers(...peers: readonly Peer[]): void {
    this.transport.setPeers(peers)
  }

  has(type: TransportEvent['type']): boolean {
    return this.events.some((event) => event.type === type)
  }

  /** Tries to connect to `peer`, waits for the attempt to fail, and returns the error message. */
  async connectionError(peer: Peer): Promise<string> {
    this.setPeers(peer)
    await eventually('the peer is unreachable', () => this.has('peer-unreachable'))
    const [why = ''] = this.events.flatMap((event) =>
      event.type === 'peer-unreachable' ? event.why : [],
    )
    return why
  }
}

/** Creates nodes for a test and shuts them down when the test ends. */
class NetworkNodes implements AsyncDisposable {
  readonly #open: OpenNetworkTransport
  readonly #nodes: NetworkNode[] = []

  constructor(open: OpenNetworkTransport) {
    this.#open = open
  }

  async start(
    id: string,
    options: Partial<SuiteOptions> = {},
    order: Pick<TransportHandlers, 'acceptsReordering'> = {},
  ): Promise<NetworkNode> {
    const events: TransportEvent[] = []
    const trace = (event: TransportEvent): void => void events.push(event)
    const own = { id, cluster: 'test', listen: ANY_PORT, trace, ...options }
    const node = new NetworkNode(id, this.#open(own), events)
    this.#nodes.push(node)
    await node.start(order)
    return node
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const { transport } of this.#nodes) await transport[Symbol.asyncDispose]()
  }
}

/** Registers a test with its own nodes. */
export type NetworkTest = (name: string, body: (nodes: NetworkNodes) => Promise<void>) => void

export function networked(test: TestFunction, open: OpenNetworkTransport): NetworkTest {
  return (name, body) =>
    test(name, async () => {
      await using nodes = new NetworkNodes(open)
      await body(nodes)
    })
}
