/** Serves the UI's static assets, which the build places next to the server bundle. */
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { gzip } from 'node:zlib'
import { sendError, type Request, type Response, send } from './http.ts'

const TYPES: ReadonlyMap<string, string> = new Map([
  ['index.html', 'text/html; charset=utf-8'],
  ['main.js', 'text/javascript; charset=utf-8'],
  ['main.css', 'text/css; charset=utf-8'],
  ['icon.svg', 'image/svg+xml'],
])

/**
 * Cache assets in memory. Otherwise, unauthenticated requests could saturate the I/O thread pool
 * and delay Raft log writes.
 */
const cache = new Map<string, { readonly plain: Buffer; readonly compressed: Buffer }>()

export async function sendFile(
  name: string,
  { headers }: Request,
  response: Response,
): Promise<void> {
  const type = TYPES.get(name)
  if (type === undefined) return sendError(response, 404, '404 page not found')
  const file = cache.get(name) ?? (await load(name))
  cache.set(name, file)
  const takesGzip = headers['accept-encoding']?.includes('gzip')
  if (takesGzip) response.setHeader('Content-Encoding', 'gzip')
  send(response, { type, body: takesGzip ? file.compressed : file.plain })
}

async function load(name: string) {
  const plain = await readFile(new URL(`console/${name}`, import.meta.url))
  return { plain, compressed: await promisify(gzip)(plain) }
}
