/**
 * TCP proxies that inject network partitions and latency between cluster members. Each direction is
 * controlled separately.
 */
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { setTimeout } from 'node:timers/promises'

/** The faults currently injected into traffic from one member to another. */
interface Flow {
  delayMs: number
  /** Resolves when the current partition heals. Null if there is no partition. */
  healed: Promise<void> | null
}

export interface Links extends AsyncDisposable {
  /**
   * Starts a proxy for the member named `to`. The proxy listens on `port` and forwards connections
   * to the `target` port.
   */
  forward(to: string, port: number, target: number): Promise<void>
  /** Registers a member's ID, so that the proxies can recognize connections from that member. */
  identify(name: string, id: string): void
  /** Registers the member that opened a connection, for handshakes without a readable ID. */
  identifyConnection(name: string, localPort: number, remotePort: number): void
  /** Blocks traffic from one member to another. Returns a function that heals the partition. */
  cut(from: string, to: string): () => void
  /** Adds latency from one member to another. The returned function removes it. */
  slow(from: string, to: string, delayMs: number): () => void
}

const LOOPBACK = '127.0.0.1'

export function newLinks(): Links {
  const flows = new Map<string, Flow>()
  const names = new Map<string, string>()
  /** Member names by the two ports of a connection. */
  const callers = new Map<string, string>()
  const servers: Server[] = []
  const sockets = new Set<Socket>()

  const flowOf = (from: string, to: string): Flow => {
    const key = `${from} ${to}`
    const flow = flows.get(key) ?? { delayMs: 0, healed: null }
    flows.set(key, flow)
    return flow
  }

  /**
   * Identifies the connecting member by searching the handshake for a member ID other than the
   * recipient's.
   */
  const senderIn = (handshake: Buffer, to: string): string => {
    const text = handshake.toString('latin1')
    for (const [id, name] of names) if (name !== to && text.includes(id)) return name
    return 'unknown'
  }

  const proxy = async (caller: Socket, to: string, target: number): Promise<void> => {
    const listener = connect(target, LOOPBACK)
    const both = [caller, listener]
    for (const socket of both) {
      sockets.add(socket)
      socket.setNoDelay(true)
      socket.on('error', () => {})
      socket.once('close', () => {
        sockets.delete(socket)
        for (const each of both) each.destroy()
      })
    }
    const ports = `${caller.remotePort} ${caller.localPort}`
    let handshake = Buffer.alloc(0)
    let from: string | null = null
    const senderOf = (chunk: Buffer = Buffer.alloc(0)): string => {
      // A member may connect before its ID is registered. Keep the handshake bytes so that the
      // lookup can be retried later.
      if (handshake.length < 512) handshake = Buffer.concat([handshake, chunk])
      if (from === null || from === 'unknown') from = callers.get(ports) ?? senderIn(handshake, to)
      return from
    }
    const there = pass(caller, listener, (chunk) => flowOf(senderOf(chunk), to))
    // Retry identifying the connecting member on each response chunk too, because an etcd peer
    // sends no more data after its initial stream request.
    const back = pass(listener, caller, () => flowOf(to, senderOf()))
    await Promise.allSettled([there, back])
  }

  return {
    async forward(to, port, target) {
      const server = createServer((socket) => {
        // Connection errors are expected during fault injection.
        proxy(socket, to, target).catch(() => {})
      })
      servers.push(server)
      server.listen(port, LOOPBACK)
      await once(server, 'listening')
    },
    identify(name, id) {
      names.set(id, name)
    },
    identifyConnection(name, localPort, remotePort) {
      callers.set(`${localPort} ${remotePort}`, name)
    },
    cut(from, to) {
      const flow = flowOf(from, to)
      let heal = (): void => {}
      flow.healed = new Promise((resolve) => {
        heal = resolve
      })
      return () => {
        flow.healed = null
        heal()
      }
    },
    slow(from, to, delayMs) {
      const flow = flowOf(from, to)
      flow.delayMs = delayMs
      return () => {
        flow.delayMs = 0
      }
    },
    async [Symbol.asyncDispose]() {
      for (const socket of sockets) socket.destroy()
      await Promise.all(servers.map((server) => new Promise((done) => server.close(done))))
    },
  }
}

/** Forwards chunk by chunk, so that blocked traffic causes backpressure at the sender. */
function pass(from: Socket, to: Socket, flowOf: (chunk: Buffer) => Flow): Promise<void> {
  return pipeline(
    from,
    async function* (chunks: AsyncIterable<Buffer>) {
      for await (const chunk of chunks) {
        const flow = flowOf(chunk)
        if (flow.delayMs > 0) await setTimeout(flow.delayMs)
        while (flow.healed !== null) await flow.healed
        yield chunk
      }
    },
    to,
  )
}
