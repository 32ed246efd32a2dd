/**
 * A browser streams a download to disk only from a plain link, which carries no token. So the page starts a
 * backup with its token, and gets a link that works once.
 */
import { randomUUID } from 'node:crypto'
import { pipeline } from 'node:stream/promises'
import { ConsoleError } from './failure.ts'
import { refuse, type Response } from './http.ts'
import type { Caller } from './operations/operation.ts'

const LINK_MS = 15_000
const MAX_LINKS = 4

export class Backups {
  readonly #links = new Map<string, (response: Response) => Promise<void>>()

  /** Reads the first bytes, so that a refusal reaches the page. */
  async start({ etcd, options }: Caller): Promise<{ url: string }> {
    const stop = new AbortController()
    const chunks = etcd.snapshot({ ...options, signal: stop.signal })[Symbol.asyncIterator]()
    const first = await chunks.next()
    const url = `backup/${randomUUID()}`
    if (this.#links.size >= MAX_LINKS) {
      stop.abort()
      throw new ConsoleError(
        'conflict',
        'Other backups wait for their download. Try again in a moment.',
      )
    }
    const expiry = setTimeout(() => {
      if (this.#links.delete(url)) stop.abort()
    }, LINK_MS)
    expiry.unref()
    async function* all(): AsyncIterable<Uint8Array> {
      for (let next = first; !next.done; next = await chunks.next()) yield next.value
    }
    this.#links.set(url, (response) => pipeline(all(), response).finally(() => stop.abort()))
    return { url }
  }

  /** If the backup fails, the response is cut off, and the browser keeps no file. */
  async download(url: string, response: Response): Promise<void> {
    const sendTo = this.#links.get(url)
    if (sendTo === undefined) return refuse(response, 404, 'this link was used, or has expired')
    this.#links.delete(url)
    const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '')
    response.writeHead(200, {
      'Content-Type': 'application/octet-stream',
      'Content-Disposition': `attachment; filename="snapshot-${time}.db"`,
    })
    await sendTo(response)
  }
}
