/**
 * Snapshot downloads. A browser streams a download to disk only when following a link, and a link
 * cannot send the auth header. The UI therefore first makes an authenticated request, which returns
 * a single-use download URL.
 */
import { randomUUID } from 'node:crypto'
import { pipeline } from 'node:stream/promises'
import { SNAPSHOT_DIGEST_BYTES } from '@coracle/etcd-api/internal'
import { verifySnapshot } from '@coracle/etcd-client/internal'
import { toSafeInteger } from '@coracle/etcd-protocol'
import type { SnapshotResponse } from '@coracle/etcd-protocol/wire'
import { sendError, type Response } from './http.ts'
import { ConsoleError, toFailure } from './operations/failure.ts'
import type { Caller } from './operations/operation.ts'

const SNAPSHOT = 'etcdserverpb.Maintenance/Snapshot'
const LINK_MS = 15_000
const MAX_LINKS = 4

interface Backup {
  readonly bytes: number
  sendTo(response: Response): Promise<void>
}

export class Backups {
  readonly #links = new Map<string, Backup>()

  /** Starts a snapshot and reads the first chunk, so that the UI can display early errors. */
  async start({ etcd, options }: Caller): Promise<{ url: string }> {
    // A linearizable read makes the member catch up, and fails on one that is isolated.
    await etcd.members.list(options).catch((error: unknown) => {
      if (toFailure(error).reason !== 'unavailable') throw error
      throw new ConsoleError(
        'unavailable',
        'The member has no quorum, so its data may be stale. To save it anyway, run `coracle snapshot save --consistency=s` with its endpoint.',
      )
    })
    const stop = new AbortController()
    const snapshot = etcd.raw.stream(SNAPSHOT, {}, { ...options, signal: stop.signal })
    const chunks = snapshot[Symbol.asyncIterator]()
    const first = await chunks.next()
    if (first.done) throw new ConsoleError('unavailable', 'The member returned no snapshot.')
    const url = `backup/${randomUUID()}`
    if (this.#links.size >= MAX_LINKS) {
      stop.abort()
      throw new ConsoleError(
        'conflict',
        'Too many backups are waiting to be downloaded. Try again shortly.',
      )
    }
    const expiry = setTimeout(() => {
      if (this.#links.delete(url)) stop.abort()
    }, LINK_MS)
    expiry.unref()
    async function* all(): AsyncIterable<SnapshotResponse> {
      for (let next = first; !next.done; next = await chunks.next()) yield next.value
    }
    const { blob, remaining_bytes } = first.value
    this.#links.set(url, {
      bytes: blob.length + toSafeInteger(remaining_bytes) + SNAPSHOT_DIGEST_BYTES,
      sendTo: (response) => pipeline(verifySnapshot(all()), response).finally(() => stop.abort()),
    })
    return { url }
  }

  /**
   * Streams a snapshot to the browser. On failure, aborts the response so that the browser discards
   * the partial file.
   *
   * Sends `Content-Length`, because otherwise a truncated download would look complete behind an
   * HTTP/1.0 proxy (nginx's default).
   */
  async download(url: string, response: Response): Promise<void> {
    const backup = this.#links.get(url)
    if (backup === undefined) return sendError(response, 404, 'this link was used, or has expired')
    this.#links.delete(url)
    const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '')
    response.writeHead(200, {
      'Content-Type': 'application/octet-stream',
      'Content-Length': backup.bytes,
      'Content-Disposition': `attachment; filename="snapshot-${time}.db"`,
    })
    await backup.sendTo(response)
  }
}
