/** TCP proxies with latency and limited bandwidth. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'

/** Bytes that each connection may send per scheduling round. */
const QUANTUM_BYTES = 4_096
/** Queue size at which backpressure is applied to the sender. */
const MAX_QUEUED_BYTES = 256 << 10
/**
 * Limits the burst size after a delayed timer. Unused bandwidth accumulates for at most this many
 * milliseconds.
 */
const MAX_BURST_MS = 20

interface Flow {
  readonly source: Socket
  readonly target: Socket
  /** Chunks waiting to be sent. A null entry means that the source socket closed. */
  readonly queue: (Buffer | null)[]
  queuedBytes: number
}

/**
 * Simulates one direction of a slow, lossless network link. Connections share the bandwidth
 * equally.
 */
export class SlowLink {
  delayMs = 0
  /** The bandwidth limit. Set to 0 to block all traffic. */
  bytesPerMs: number = Infinity
  readonly #waiting = new Set<Flow>()
  readonly #inTransit: { readonly dueAt: number; readonly deliver: () => void }[] = []
  #creditBytes = 0
  #creditedAt = 0
  #isScheduled = false

  carry(source: Socket, target: Socket): void {
    const flow: Flow = { source, target, queue: [], queuedBytes: 0 }
    const enqueue = (chunk: Buffer | null): void => {
      flow.queue.push(chunk)
      flow.queuedBytes += chunk?.length ?? 0
      if (flow.queuedBytes >= MAX_QUEUED_BYTES) source.pause()
      this.#waiting.add(flow)
      this.#advance()
    }
    source.on('data', enqueue).on('close', () => enqueue(null))
    source.resume()
  }

  #advance(): void {
    const now = performance.now()
    const earned = this.#creditBytes + (now - this.#creditedAt) * this.bytesPerMs
    this.#creditBytes =
      this.bytesPerMs === Infinity ? Infinity : Math.min(earned, MAX_BURST_MS * this.bytesPerMs)
    this.#creditedAt = now
    for (const flow of this.#waiting) {
      if (this.#creditBytes <= 0) break
      this.#waiting.delete(flow)
      this.#inTransit.push({ dueAt: now + this.delayMs, deliver: this.#transmit(flow) })
      if (flow.queue.length > 0) this.#waiting.add(flow)
    }
    while ((this.#inTransit[0]?.dueAt ?? Infinity) <= now) this.#inTransit.shift()?.deliver()
    if (this.#waiting.size === 0 && this.#inTransit.length === 0) return
    if (this.#isScheduled) return
    this.#isScheduled = true
    setTimeout(() => {
      this.#isScheduled = false
      this.#advance()
    }, 1).unref()
  }

  /**
   * Dequeues a connection's next packet. Returns a callback that writes the packet to the target
   * socket.
   */
  #transmit(flow: Flow): () => void {
    const { source, target, queue } = flow
    const chunk = queue.shift()
    if (!chunk) return () => target.destroySoon()
    const packet = chunk.subarray(0, Math.max(QUANTUM_BYTES, this.bytesPerMs))
    if (packet.length < chunk.length) queue.unshift(chunk.subarray(packet.length))
    this.#creditBytes -= packet.length
    flow.queuedBytes -= packet.length
    if (flow.queuedBytes < MAX_QUEUED_BYTES) source.resume()
    return () => target.write(packet)
  }
}

interface Route {
  readonly toServer: SlowLink
  readonly toClient: SlowLink
}

export interface SlowProxy extends Disposable {
  /** The proxy address, as `host:port`. */
  readonly address: string
  /**
   * The pair of simulated links (one per direction) for each accepted connection, in connection
   * order.
   */
  readonly connections: readonly Route[]
}

/**
 * Starts a TCP proxy that forwards to the loopback `address`. By default, latency and bandwidth are
 * simulated separately for each connection.
 */
export async function startSlowProxy(
  address: string,
  route: (client: Socket) => Route | null = () => ({
    toServer: new SlowLink(),
    toClient: new SlowLink(),
  }),
): Promise<SlowProxy> {
  const port = Number(address.split(':').at(-1))
  const connections: Route[] = []
  const sockets = new Set<Socket>()
  const server = createServer((client) => {
    const links = route(client)
    if (links === null) {
      client.destroy()
      return
    }
    connections.push(links)
    const upstream = connect(port, '127.0.0.1')
    for (const socket of [client, upstream]) {
      sockets.add(socket.setNoDelay())
      // Errors can be ignored: a failed socket emits `close`, and `SlowLink` then closes the other
      // socket.
      socket.on('error', () => {}).on('close', () => sockets.delete(socket))
    }
    links.toServer.carry(client, upstream)
    links.toClient.carry(upstream, client)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  return {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    connections,
    [Symbol.dispose]() {
      server.close()
      for (const socket of sockets) socket.destroy()
    },
  }
}
