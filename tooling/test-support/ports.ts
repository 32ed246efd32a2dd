/**
 * Allocates ports for cluster members that need a fixed address.
 *
 * The ports are below the ephemeral range, so the OS does not reuse them while a member is
 * restarting. To avoid collisions between parallel test workers, each process reserves a block of
 * ports. It locks the block by listening on the block's first port. Libraries such as get-port only
 * prevent collisions within one process.
 */
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

/** Chosen to avoid conflicts with the default ports of the `coracle cluster` command. */
const FIRST_PORT = 23_000
const BLOCKS = 360
const PORTS_PER_BLOCK = 25

const reserved = reservedPorts()

/** Returns free loopback ports, reserved for the lifetime of this process. */
export async function freePorts(count: number): Promise<number[]> {
  const ports: number[] = []
  while (ports.length < count) ports.push((await reserved.next()).value)
  return ports
}

/** Like {@link freePorts}, but returns `host:port` addresses. */
export async function freeAddresses(count: number): Promise<string[]> {
  return (await freePorts(count)).map((port) => `127.0.0.1:${port}`)
}

/** Like {@link freePorts}, but returns the first of `count` consecutive ports. */
export async function freePortRange(count: number): Promise<number> {
  for (;;) {
    const [first = 0, ...others] = await freePorts(count)
    if (others.every((port, at) => port === first + 1 + at)) return first
  }
}

async function* reservedPorts(): AsyncGenerator<number, never> {
  for (let tried = 0; tried < BLOCKS; tried++) {
    // Choose the starting block by PID. If all processes started at the same block, they could
    // collide with child processes left over from an earlier test.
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

/** Listens on a loopback port. Returns null if the port is in use. */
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
