import { formatAddress } from './address.ts'
import type { ResolvedNetworkOptions } from './options.ts'

/** The subset of Node's socket API that the connection limit uses. */
export interface InboundSocket {
  /** The client's IP address, or undefined for a Unix domain socket. */
  readonly remoteAddress?: string | undefined
  readonly remotePort?: number | undefined
  destroy(): unknown
  once(event: 'close', listener: () => void): unknown
}

/**
 * Limits inbound connections. At the limit, a new connection evicts the oldest connection with an
 * incomplete handshake. Real peers complete the handshake promptly, so idle or half-open
 * connections cannot lock peers out.
 */
export class ConnectionLimit {
  readonly #options: Pick<ResolvedNetworkOptions<object>, 'maxConnections' | 'trace'>
  /** Connections with a pending handshake, by remote address, oldest first. */
  readonly #unidentified = new Map<string, InboundSocket>()
  readonly #identified = new Set<string>()
  #localConnections = 0

  constructor(options: Pick<ResolvedNetworkOptions<object>, 'maxConnections' | 'trace'>) {
    this.#options = options
  }

  /**
   * Registers a new connection. If there is no capacity, closes the connection and returns false.
   */
  admit(socket: InboundSocket): boolean {
    const { maxConnections } = this.#options
    const limit = `the limit of ${maxConnections} connections is reached`
    if (this.#unidentified.size + this.#identified.size >= maxConnections) {
      const [oldest] = this.#unidentified.values()
      this.#refuse(
        oldest ?? socket,
        oldest === undefined ? limit : `${limit}, and this one has not completed its handshake`,
      )
      if (oldest === undefined) return false
      this.#unidentified.delete(addressOf(oldest))
    }
    const isLocal = socket.remoteAddress === undefined
    const key = isLocal ? `local ${(this.#localConnections += 1)}` : addressOf(socket)
    // Unix socket connections are never evicted, because file permissions already restrict who can
    // connect.
    if (isLocal) this.#identified.add(key)
    else this.#unidentified.set(key, socket)
    socket.once('close', () => {
      // Remove the entry only if it still refers to this socket, because a new connection may have
      // reused the address.
      if (this.#unidentified.get(key) === socket) this.#unidentified.delete(key)
      this.#identified.delete(key)
    })
    return true
  }

  /** Marks a connection's handshake as complete, which exempts it from eviction. */
  markIdentified(socket: Pick<InboundSocket, 'remoteAddress' | 'remotePort'>): void {
    const address = addressOf(socket)
    if (this.#unidentified.delete(address)) this.#identified.add(address)
  }

  #refuse(socket: InboundSocket, why: string): void {
    this.#options.trace({ type: 'connection-refused', remote: addressOf(socket), why })
    socket.destroy()
  }
}

function addressOf({
  remoteAddress = 'unknown',
  remotePort = 0,
}: Pick<InboundSocket, 'remoteAddress' | 'remotePort'>): string {
  return formatAddress(remoteAddress, remotePort)
}
