/** A TCP proxy that can drop connections, add latency and black-hole traffic. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { pipeline } from 'node:stream/promises'
import { setTimeout } from 'node:timers/promises'

export interface Proxy extends AsyncDisposable {
  readonly address: string
  /** Latency to add in each direction, in milliseconds. */
  delayMs: number
  /** Total bytes received from the upstream server. */
  readonly answeredBytes: number
  /** Closes all connections. */
  drop(): void
  /**
   * Pauses all traffic but keeps the connections open. Returns a function that resumes traffic and
   * delivers the buffered data.
   */
  blackHole(): () => void
  /**
   * Simulates a lost response. The proxy discards the next response that contains `bytes`, and
   * closes the connection.
   */
  dropAnswerWith(bytes: string): void
}

export async function startProxy(port: number): Promise<Proxy> {
  const sockets = new Set<Socket>()
  let healed = Promise.resolve()
  let fatal: string | null = null

  const pass = (from: Socket, to: Socket, inspect: (chunk: Buffer) => void): Promise<void> =>
    pipeline(
      from,
      async function* (chunks: AsyncIterable<Buffer>) {
        for await (const chunk of chunks) {
          if (proxy.delayMs > 0) await setTimeout(proxy.delayMs)
          await healed
          inspect(chunk)
          yield chunk
        }
      },
      to,
    )

  const inspectResponse = (chunk: Buffer): void => {
    proxy.answeredBytes += chunk.length
    if (fatal === null || !chunk.includes(fatal)) return
    fatal = null
    throw new Error('dropped')
  }

  const server = createServer((client) => {
    const member = connect(port, '127.0.0.1')
    const both = [client, member]
    for (const socket of both) sockets.add(socket.setNoDelay().on('error', () => {}))
    const close = (): void => {
      for (const socket of both) sockets.delete(socket.destroy())
    }
    Promise.all([pass(client, member, () => {}), pass(member, client, inspectResponse)]).then(
      close,
      close,
    )
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')

  const proxy = {
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    delayMs: 0,
    answeredBytes: 0,
    drop() {
      for (const socket of sockets) socket.destroy()
    },
    blackHole() {
      let heal = (): void => {}
      healed = new Promise((resolve) => (heal = resolve))
      return heal
    },
    dropAnswerWith(bytes: string) {
      fatal = bytes
    },
    async [Symbol.asyncDispose]() {
      proxy.drop()
      await once(server.close(), 'close')
    },
  }
  return proxy
}
