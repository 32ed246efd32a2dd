/**
 * Backup storage backends that can be filled with millions of empty files to simulate a large
 * archive.
 */
import { once } from 'node:events'
import { existsSync, linkSync, writeFileSync } from 'node:fs'
import { mkdtemp, opendir, rm, unlink } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'

export interface Storage extends AsyncDisposable {
  readonly location: string
  readonly env: NodeJS.ProcessEnv
  pad(names: readonly string[]): void
  has(name: string): boolean
}

export async function directoryStorage(): Promise<Storage> {
  const location = await mkdtemp(join(tmpdir(), 'archive-'))
  const padded = new Set<string>()
  return {
    location,
    env: process.env,
    // Use hard links to avoid running out of inodes.
    pad([first = '', ...rest]) {
      const original = join(location, first)
      padded.add(dirname(original))
      writeFileSync(original, '')
      for (const name of rest) linkSync(original, join(location, name))
    },
    has: (name) => existsSync(join(location, name)),
    async [Symbol.asyncDispose]() {
      // A recursive `rm` would start all deletions concurrently, and run out of memory.
      for (const directory of padded)
        for await (const { name } of await opendir(directory)) await unlink(join(directory, name))
      await rm(location, { recursive: true })
    },
  }
}

/** Starts a mock S3 server on loopback, because populating a real server would take hours. */
export async function s3Storage(): Promise<Storage> {
  const bucket = new MemoryBucket()
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://127.0.0.1')
    const name = pathname.slice('/bucket/'.length)
    const respond = (body: Buffer): unknown => {
      if (name === '') return response.end(bucket.list(searchParams))
      if (request.method === 'PUT') bucket.put(name, body)
      if (request.method === 'DELETE') bucket.objects.delete(name)
      if (request.method !== 'GET') return response.end()
      const object = bucket.objects.get(name)
      return response
        .writeHead(object ? 200 : 404)
        .end(object ?? '<Error><Code>NoSuchKey</Code></Error>')
    }
    buffer(request).then(respond, () => response.destroy())
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const empty = Buffer.alloc(0)
  return {
    location: 's3://bucket',
    env: {
      ...process.env,
      AWS_ENDPOINT_URL_S3: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      AWS_ACCESS_KEY_ID: 'bench',
      AWS_SECRET_ACCESS_KEY: 'bench',
      AWS_EC2_METADATA_DISABLED: 'true',
    },
    pad(names) {
      for (const name of names) bucket.put(name, empty)
    },
    has: (name) => bucket.objects.has(name),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  }
}

const PAGE_SIZE = 1_000

class MemoryBucket {
  readonly objects = new Map<string, Buffer>()
  /** Object names in sorted order, including the names of deleted objects. */
  readonly #names: string[] = []

  put(name: string, body: Buffer): void {
    const at = this.#indexAfter(name)
    if (this.#names[at - 1] !== name) this.#names.splice(at, 0, name)
    this.objects.set(name, body)
  }

  list(query: URLSearchParams): string {
    const prefix = query.get('prefix') ?? ''
    const after = query.get('continuation-token') ?? query.get('start-after') ?? ''
    const first = this.#indexAfter(prefix) - Number(this.objects.has(prefix))
    let at = Math.max(first, this.#indexAfter(after))
    const entries: string[] = []
    while (entries.length < PAGE_SIZE) {
      const name = this.#names[at++]
      if (!name?.startsWith(prefix)) break
      const object = this.objects.get(name)
      if (query.has('delimiter') && name.includes('/')) {
        entries.push(`<CommonPrefixes><Prefix>${dirname(name)}/</Prefix></CommonPrefixes>`)
        at = this.#indexAfter(`${dirname(name)}/~`)
      } else if (object)
        entries.push(`<Contents><Key>${name}</Key><Size>${object.length}</Size></Contents>`)
    }
    return `<ListBucketResult><IsTruncated>${entries.length === PAGE_SIZE}</IsTruncated><NextContinuationToken>${this.#names[at - 1]}</NextContinuationToken>${entries.join('')}</ListBucketResult>`
  }

  #indexAfter(name: string): number {
    let [low, high] = [0, this.#names.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if ((this.#names[middle] ?? '') > name) high = middle
      else low = middle + 1
    }
    return low
  }
}
