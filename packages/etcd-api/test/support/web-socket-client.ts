/** A WebSocket client of the gateway, as in a browser. */
import { WebSocket } from 'ws'

export interface WebSocketClient extends Disposable {
  /** The selected subprotocol; empty for none. */
  readonly protocol: string
  send(text: string | Uint8Array): void
  /** Sends bytes in a text frame without UTF-8 validation. */
  sendAsText(bytes: Uint8Array): void
  /** The next message, decoded from JSON. Rejects if the WebSocket closes first. */
  next(): Promise<Record<string, unknown>>
  /** Resolves with the close code. */
  readonly closed: Promise<number>
  /** Stops reading from the connection. */
  pause(): void
  close(): void
}

export interface WebSocketOptions {
  readonly protocols?: readonly string[]
  readonly headers?: Readonly<Record<string, string>>
}

/** Rejects if the server refuses the upgrade. */
export async function webSocket(
  address: string,
  path: string,
  { protocols = [], headers = {} }: WebSocketOptions = {},
): Promise<WebSocketClient> {
  const socket = new WebSocket(`ws://${address}${path}`, [...protocols], { headers })
  const arrived: string[] = []
  let isClosed = false
  let wake = (): void => {}
  socket.on('message', (data: Buffer) => {
    arrived.push(data.toString())
    wake()
  })
  const closed = new Promise<number>((resolve) =>
    socket.once('close', (code) => {
      isClosed = true
      wake()
      resolve(code)
    }),
  )
  await new Promise<void>((resolve, reject) => {
    socket.once('open', resolve)
    socket.once('error', reject)
  })
  socket.on('error', () => {})
  return {
    protocol: socket.protocol,
    send: (text) => socket.send(text),
    sendAsText: (bytes) => socket.send(bytes, { binary: false }),
    async next() {
      while (arrived.length === 0) {
        if (isClosed) throw new Error('the WebSocket is closed')
        await new Promise<void>((resolve) => {
          wake = resolve
        })
      }
      return JSON.parse(arrived.shift() ?? '') as Record<string, unknown>
    },
    closed,
    pause: () => socket.pause(),
    close: () => socket.close(),
    [Symbol.dispose]: () => socket.terminate(),
  }
}
