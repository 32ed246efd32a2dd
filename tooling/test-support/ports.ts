/**
 * Allocates ports for members that need a known address before startup or across restarts.
 *
 * Ports are below the ephemeral range, so the OS cannot reassign them while a member is down. Each
 * process reserves a block by listening on its first port until exit. Libraries such as get-port
 * only prevent collisions within one process, which is not enough for parallel test workers.
 */
import { once } from 'node:events'
import { createServer, type Server } from 'node:net'

/** This range avoids the default ports of `coracle cluster`. */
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

/** {@link freePorts} as `host:port`. */
export async function freeAddresses(count: number): Promise<string[]> {
  return (await freePorts(count)).map((port) => `127.0.0.1:${port}`)
}

async function* reservedPorts(): AsyncGenerator<number, never> {
  for (let tried = 0; tried < BLOCKS; tried++) {
    // Offset by PID to avoid ports still used by a previous process's children.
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
