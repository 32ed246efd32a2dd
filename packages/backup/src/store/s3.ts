/** Archive store backed by an S3 bucket prefix. */
import { createHash } from 'node:crypto'
import { tmpdir } from 'node:os'
import { Readable } from 'node:stream'
import { isDeepStrictEqual } from 'node:util'
import type * as Library from '@aws-sdk/client-s3'
import { ByteReader, type Chunks } from '../base/bytes.ts'
import { BackupError, damaged, describe, hasStoreCode, isRejected } from '../base/error.ts'
import { SortedListing } from './s3-listing.ts'
import type { S3Settings } from './s3-settings.ts'
import type { ListOptions, Store, StoredFile } from './store.ts'

/** S3 allows 10,000 parts of at least 5 MiB. This part size supports files up to 78 GiB. */
const PART_BYTES = 8 << 20
/** Maximum attempts per request. The SDK backs off between attempts. */
const ATTEMPTS = 4
/** Idle timeout. There is no limit on total request duration. */
const IDLE_TIMEOUT_MS = 15_000
/**
 * Large uploads use a longer idle timeout. Kernel and proxy buffers can hold megabytes of data, and
 * the socket appears idle while they drain. For example, draining one 8 MiB part takes 42 seconds
 * at 1.6 Mbit/s.
 */
const LARGE_UPLOAD = { minBytes: 512 << 10, timeoutFactor: 4 }
const WRITE_BYTES = 64 << 10

/** `uploader` is the client for large uploads. */
type Clients = Readonly<Record<'s3' | 'uploader', Library.S3>>

/** Creates clients that load their credentials again, and share the connections of `previous`. */
type Connect = (previous?: Clients) => Clients

type Request<Result> = (
  clients: Clients,
  options: { readonly abortSignal: AbortSignal },
) => Promise<Result>

export async function s3Store(
  settings: S3Settings,
  idleTimeoutMs: number = IDLE_TIMEOUT_MS,
): Promise<Store> {
  const { S3 } = await loadLibrary()
  const create = (socketTimeout: number, previous: Library.S3 | undefined): Library.S3 =>
    new S3({
      ...settings.client,
      maxAttempts: ATTEMPTS,
      requestHandler: previous?.config.requestHandler ?? {
        connectionTimeout: idleTimeoutMs,
        socketTimeout,
      },
    })
  const connect: Connect = (previous) => {
    const uploader = create(LARGE_UPLOAD.timeoutFactor * idleTimeoutMs, previous?.uploader)
    streamRequestBodies(uploader)
    return { s3: create(idleTimeoutMs, previous?.s3), uploader }
  }
  return new S3Store(connect, settings, idleTimeoutMs)
}

/**
 * Adds middleware that streams request bodies in small chunks. Node.js does not reset the idle
 * timer during a single TLS write, so a slow upload of one large buffer would time out.
 *
 * The middleware runs last, because the SDK needs the original buffer to sign and retry the
 * request.
 */
function streamRequestBodies(client: Library.S3): void {
  client.middlewareStack.add(
    (next) => (args) => {
      const request = args.request as { readonly body: unknown }
      if (!Buffer.isBuffer(request.body)) return next(args)
      return next({ ...args, request: { ...request, body: Readable.from(split(request.body)) } })
    },
    { step: 'deserialize', priority: 'low' },
  )
}

function* split(body: Buffer): Generator<Buffer> {
  for (let at = 0; at < body.length; at += WRITE_BYTES) yield body.subarray(at, at + WRITE_BYTES)
}

async function loadLibrary(): Promise<typeof Library> {
  // The `try` block and the magic comment make bundlers treat the module as optional.
  try {
    const library = await import(/* webpackIgnore: true */ '@aws-sdk/client-s3')
    // With code splitting, a bundler may expose CommonJS exports only as the default export.
    return 'S3' in library ? library : (library as { default: typeof Library }).default
  } catch (cause) {
    throw new BackupError(
      'UNAVAILABLE',
      'an s3:// address requires the AWS SDK, which could not be loaded: npm install @aws-sdk/client-s3',
      { cause },
    )
  }
}

class S3Store implements Store {
  readonly address: string
  readonly #connect: Connect
  #clients: Clients
  readonly #listing: SortedListing
  readonly #bucket: string
  readonly #prefix: string
  readonly #idleTimeoutMs: number

  constructor(
    connect: Connect,
    { bucket, prefix, scratch = tmpdir() }: S3Settings,
    idleTimeoutMs: number,
  ) {
    this.address = `s3://${bucket}/${prefix}`.slice(0, -1)
    this.#connect = connect
    this.#clients = connect()
    this.#listing = new SortedListing(this.address, scratch, (...range) =>
      this.#listFiles(...range),
    )
    this.#bucket = bucket
    this.#prefix = prefix
    this.#idleTimeoutMs = idleTimeoutMs
  }

  list(options: ListOptions, signal: AbortSignal): AsyncIterable<StoredFile> {
    return this.#listing.list(options, signal)
  }

  async *listTopLevel(signal: AbortSignal): AsyncGenerator<string> {
    for await (const page of this.#listPages({ Prefix: this.#prefix, Delimiter: '/' }, signal)) {
      for (const { Prefix = '' } of page.CommonPrefixes ?? []) yield this.#toName(Prefix)
      for (const { Key = '' } of page.Contents ?? [])
        if (Key !== this.#prefix) yield this.#toName(Key)
    }
  }

  /**
   * Resumes interrupted downloads with range requests, because the SDK does not retry once the
   * response has started.
   */
  async *read(name: string, signal: AbortSignal): AsyncGenerator<Uint8Array> {
    for (let at = 0, failures = 0; ;) {
      const request = { ...this.#locate(name), Range: at === 0 ? undefined : `bytes=${at}-` }
      const { Body } = await this.#call(signal, ({ s3 }, options) =>
        s3.getObject(request, options),
      ).catch((error: Error) => {
        throw (error.cause as Error)?.name === 'NoSuchKey' ? damaged(name, 'is missing') : error
      })
      try {
        for await (const chunk of withIdleTimeout(Body as Readable, this.#idleTimeoutMs)) {
          at += chunk.length
          failures = 0
          yield chunk
        }
        return
      } catch (error) {
        if (signal.aborted || ++failures === ATTEMPTS) this.#fail(error, signal)
      }
    }
  }

  async write(name: string, chunks: Chunks, signal: AbortSignal): Promise<number> {
    await using reader = new ByteReader(chunks)
    const first = await reader.take(PART_BYTES)
    if (first.length === PART_BYTES) return await this.#writeParts(name, first, reader, signal)
    const request = { ...this.#locate(name), ...toBody(first) }
    const client = first.length < LARGE_UPLOAD.minBytes ? 's3' : 'uploader'
    await this.#call(signal, (clients, options) => clients[client].putObject(request, options))
    return first.length
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    await this.#call(signal, ({ s3 }, options) => s3.deleteObject(this.#locate(name), options))
  }

  [Symbol.dispose](): void {
    this.#clients.s3.destroy()
    this.#clients.uploader.destroy()
  }

  async *#listFiles(
    prefix: string,
    after: string,
    signal: AbortSignal,
  ): AsyncGenerator<readonly StoredFile[]> {
    const StartAfter = after === '' ? undefined : this.#prefix + after
    for await (const page of this.#listPages({ Prefix: this.#prefix + prefix, StartAfter }, signal))
      // Skip the empty placeholder objects that S3 web consoles create for directories.
      yield (page.Contents ?? []).flatMap(({ Key = '', Size = 0 }) =>
        Key.endsWith('/') ? [] : [{ name: this.#toName(Key), bytes: Size }],
      )
  }

  async *#listPages(
    range: Omit<Library.ListObjectsV2Request, 'Bucket'>,
    signal: AbortSignal,
  ): AsyncGenerator<Library.ListObjectsV2Output> {
    for (let request = { ...range, Bucket: this.#bucket }; ;) {
      const page = await this.#call(signal, ({ s3 }, options) => s3.listObjectsV2(request, options))
      yield page
      if (page.IsTruncated !== true) return
      if (!page.NextContinuationToken)
        this.#fail(new Error('a truncated listing has no continuation token'), signal)
      // Omit `StartAfter` on later pages, because S3Proxy rejects it in combination with
      // `ContinuationToken`.
      request = { ...request, StartAfter: undefined, ContinuationToken: page.NextContinuationToken }
    }
  }

  /**
   * Strips the prefix from an object key. The result is copied, because in V8 a substring would
   * keep the entire XML response in memory.
   */
  #toName(key: string): string {
    return Buffer.from(key.slice(this.#prefix.length)).toString()
  }

  async #writeParts(
    name: string,
    first: Buffer,
    rest: ByteReader,
    signal: AbortSignal,
  ): Promise<number> {
    const { UploadId } = await this.#call(signal, ({ s3 }, options) =>
      s3.createMultipartUpload(this.#locate(name), options),
    )
    const upload = { ...this.#locate(name), UploadId }
    const Parts: Library.CompletedPart[] = []
    let bytes = 0
    try {
      for (let part = first; part.length > 0; part = await rest.take(PART_BYTES)) {
        const request = { ...upload, ...toBody(part), PartNumber: Parts.length + 1 }
        const { ETag } = await this.#call(signal, ({ uploader }, options) =>
          uploader.uploadPart(request, options),
        )
        Parts.push({ ETag, PartNumber: request.PartNumber })
        bytes += part.length
      }
      await this.#call(signal, ({ s3 }, options) =>
        s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } }, options),
      )
      return bytes
    } catch (error) {
      // Try to abort the multipart upload. If that fails, the uploaded parts remain until a bucket
      // lifecycle rule removes them.
      const abortSignal = AbortSignal.timeout(signal.aborted ? 500 : this.#idleTimeoutMs)
      await Promise.allSettled([this.#clients.s3.abortMultipartUpload(upload, { abortSignal })])
      throw error
    }
  }

  #locate(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + name }
  }

  /** Sends a request. If the store rejects it and the credentials were rotated, sends it again. */
  async #call<Result>(signal: AbortSignal, request: Request<Result>): Promise<Result> {
    const send = (clients: Clients): Promise<Result> =>
      request(clients, { abortSignal: signal }).catch((error: unknown) => this.#fail(error, signal))
    const used = this.#clients
    try {
      return await send(used)
    } catch (error) {
      if (!isRejected(error) || hasStoreCode(error, 'NoSuchKey')) throw error
      // A failure to load the credentials is not reported, because it would hide the rejection.
      if (used === this.#clients) await Promise.allSettled([this.#reloadCredentials()])
      if (used === this.#clients) throw error
      return await send(this.#clients)
    }
  }

  /**
   * Replaces the clients if their credentials have changed. The SDK refreshes only credentials that
   * have an expiry time, and the keys in a profile file have none.
   */
  async #reloadCredentials(): Promise<void> {
    const before = await this.#clients.s3.config.credentials()
    if (before.expiration !== undefined) return
    const clients = this.#connect(this.#clients)
    const [loaded, uploader] = await Promise.all([
      clients.s3.config.credentials(),
      this.#clients.uploader.config.credentials(),
    ])
    if (!isDeepStrictEqual(before, loaded) || !isDeepStrictEqual(uploader, loaded))
      this.#clients = clients
  }

  /**
   * Throws a sanitised copy of an SDK error. The original error may contain the access key ID and
   * session token.
   */
  #fail(error: unknown, signal: AbortSignal): never {
    signal.throwIfAborted()
    const { name, $metadata } = error as Error & Partial<Library.S3ServiceException>
    const [line] = describe(error).split('\n')
    const cause = Object.assign(new Error(line), { name, status: $metadata?.httpStatusCode })
    const kind = name === 'Error' ? '' : ` (${name})`
    const advice =
      name === 'CredentialsProviderError'
        ? '. Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or check the IAM role or profile'
        : ''
    throw new BackupError('UNAVAILABLE', `${this.address}: ${line}${kind}${advice}`, { cause })
  }
}

function toBody(Body: Buffer): { readonly Body: Buffer; readonly ContentMD5: string } {
  return { Body, ContentMD5: createHash('md5').update(Body).digest('base64') }
}

/**
 * Reads a response body, and fails if no data arrives within the idle timeout. Time that the caller
 * spends processing a chunk does not count.
 */
async function* withIdleTimeout(body: Readable, idleTimeoutMs: number): AsyncGenerator<Uint8Array> {
  const wait = (): NodeJS.Timeout =>
    setTimeout(() => body.destroy(new Error(`no data for ${idleTimeoutMs} ms`)), idleTimeoutMs)
  let timer = wait()
  try {
    for await (const chunk of body) {
      clearTimeout(timer)
      yield chunk as Uint8Array
      timer = wait()
    }
  } finally {
    clearTimeout(timer)
  }
}
