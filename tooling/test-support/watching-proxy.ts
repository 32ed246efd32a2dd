import { once } from 'node:events'
import { Worker } from 'node:worker_threads'

export interface WatchingProxy extends AsyncDisposable {
  /** The proxy address, as `host:port`. */
  readonly address: string
  /** Blocks this thread until a client has sent the marker. Returns false if none does. */
  blockUntilSeen(): boolean
}

const TIMEOUT_MS = 30_000

const PROXY = `
  const { connect, createServer } = require('node:net')
  const { parentPort, workerData: { port, marker, seen } } = require('node:worker_threads')
  const server = createServer((client) => {
    const upstream = connect(port, '127.0.0.1')
    let tail = ''
    client.on('data', (chunk) => {
      tail = tail.slice(-marker.length) + chunk.toString('latin1')
      if (!tail.includes(marker)) return
      Atomics.store(seen, 0, 1)
      Atomics.notify(seen, 0)
    })
    client.on('error', () => upstream.destroy()).pipe(upstream)
    upstream.on('error', () => client.destroy()).pipe(client)
  })
  server.listen(0, '127.0.0.1', () => parentPort.postMessage(server.address().port))
`

/**
 * Starts a TCP proxy to the loopback `address` on another thread, and watches for an ASCII marker.
 * This shows whether data has really left a thread that is blocked.
 */
export async function startWatchingProxy(address: string, marker: string): Promise<WatchingProxy> {
  const seen = new Int32Array(new SharedArrayBuffer(4))
  const workerData = { port: Number(address.split(':').at(-1)), marker, seen }
  const worker = new Worker(PROXY, { eval: true, execArgv: [], workerData })
  const [port] = (await once(worker, 'message')) as [number]
  return {
    address: `127.0.0.1:${port}`,
    blockUntilSeen: () => Atomics.wait(seen, 0, 0, TIMEOUT_MS) !== 'timed-out',
    async [Symbol.asyncDispose]() {
      await worker.terminate()
    },
  }
}
