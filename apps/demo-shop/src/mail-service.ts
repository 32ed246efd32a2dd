import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { json } from 'node:stream/consumers'

/** A mock email provider that fails intermittently and deduplicates by idempotency key. */
export class MailService {
  /** Maps each sent email's idempotency key to its order ID. */
  readonly sent = new Map<string, string>()
  repetitions = 0
  #requests = 0
  readonly #server = createServer((request, response) => {
    const key = String(request.headers['idempotency-key'])
    json(request).then(
      (mail) => response.writeHead(this.#accept(key, mail as { order: string })).end(),
      // The sender was killed.
      () => response.destroy(),
    )
  })

  /** Starts the server and returns its URL. */
  async start(): Promise<string> {
    await once(this.#server.listen(0, '127.0.0.1').unref(), 'listening')
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`
  }

  #accept(key: string, { order }: { order: string }): number {
    if (++this.#requests % 250 === 20) return 503
    if (this.sent.has(key)) this.repetitions += 1
    this.sent.set(key, order)
    return 204
  }
}
