/**
 * Ports for members that must know each other before they listen, or that restart.
 *
 * The system may give a port that `listen(0)` has found to any other socket while no member listens
 * there. These lie below the range that it assigns. Processes that run beside each other reserve a
 * block of them by listening on its first port until they exit. Libraries such as get-port reserve a
 * port only within their own process, so two workers of a test run could both be given it.
 */
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

/** Between the default ports of `coracle cluster`. */
const FIRST_PORT = 23_000
const BLOCKS = 360
const PORTS_PER_BLOCK = 25

const reserved = reservedPorts()

/** Free ports on loopback. No other caller gets them while this process runs. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  while (ports.length < count) ports.push((await reserved.next()).value)
  return ports
}

/** {@link freePorts} as `host:port`. */
export async function freeAddresses(count: number): Promise<string[]> {
  return (await freePorts(count)).map((port) => `127.0.0.1:${port}`)
}

async function* reservedPorts(): AsyncGenerator<number, never> {
  for (let tried = 0; tried < BLOCKS; tried++) {
    // Successive processes begin at different blocks, since members of the last one may linger.
    const first = FIRST_PORT + ((process.pid + tried) % BLOCKS) * PORTS_PER_BLOCK
    const reservation = await listen(first)
    if (reservation === null) continue
    reservation.unref()
    for (let port = first + 1; port < first + PORTS_PER_BLOCK; port++) {
      const server = await listen(port)
      if (server === null) continue
      await once(server.close(), 'close')
      yield port
    }
  }
  throw new Error(`all ${BLOCKS} blocks of ports from ${FIRST_PORT} on are reserved`)
}

/** Null if the port is in use. */
async function listen(port: number): Promise<Server | null> {
  const server = createServer((socket) => socket.destroy()).listen(port, '127.0.0.1')
  try {
    await once(server, 'listening')
    return server
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return null
    throw error
  }
}
