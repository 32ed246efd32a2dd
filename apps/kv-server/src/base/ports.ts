/** Helpers for checking port availability. */
import { type AddressInfo, createServer, type Server } from 'node:net'

const LOOPBACK = '127.0.0.1'

/**
 * Finds free ports on `host`. Another process may bind them first, so callers should be prepared to
 * retry.
 */
export async function freePorts(
  count: number,
  host: string = LOOPBACK,
): Promise<readonly number[]> {
  // Bind all ports at the same time to guarantee that they are distinct.
  const servers = await Promise.all(Array.from({ length: count }, () => listen(0, host)))
  const ports = servers.map((server) => (server.address() as AddressInfo).port)
  await Promise.all(servers.map(close))
  return ports
}

/** Returns the first port in `ports` that is in use, or null if all are free. */
export async function takenPort(ports: readonly number[]): Promise<number | null> {
  for (const port of ports) {
    try {
      await close(await listen(port))
    } catch {
      return port
    }
  }
  return null
}

function listen(port: number, host = LOOPBACK): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', reject)
    server.listen({ host, port }, () => resolve(server))
  })
}

function close(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()))
}
