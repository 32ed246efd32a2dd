/** Archive store backed by an S3 bucket prefix. */
import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import type * as Library from '@aws-sdk/client-s3'
import { ByteReader, type Chunks } from '../base/bytes.ts'
import { BackupError, damaged, describe } from '../base/error.ts'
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

export async function s3Store(
  settings: S3Settings,
  idleTimeoutMs: number = IDLE_TIMEOUT_MS,
): Promise<Store> {
  const { S3 } = await loadLibrary()
  const configure = (socketTimeout: number): Library.S3ClientConfig => ({
    ...settings.client,
    maxAttempts: ATTEMPTS,
    requestHandler: { connectionTimeout: idleTimeoutMs, socketTimeout },
  })
  const s3 = new S3(configure(idleTimeoutMs))
  const uploader = new S3(configure(LARGE_UPLOAD.timeoutFactor * idleTimeoutMs))
  streamRequestBodies(uploader)
  return new S3Store({ s3, uploader }, settings, idleTimeoutMs)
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
  readonly #s3: Library.S3
  readonly #uploader: Library.S3
  readonly #bucket: string
  readonly #prefix: string
  readonly #idleTimeoutMs: number

  constructor(
    { s3, uploader }: Readonly<Record<'s3' | 'uploader', Library.S3>>,
    { bucket, prefix }: S3Settings,
    idleTimeoutMs: number,
  ) {
    this.address = `s3://${bucket}/${prefix}`.slice(0, -1)
    this.#s3 = s3
    this.#uploader = uploader
    this.#bucket = bucket
    this.#prefix = prefix
    this.#idleTimeoutMs = idleTimeoutMs
  }

  async *list(
    { prefix = '', after = '', suffix = '' }: ListOptions,
    signal: AbortSignal,
  ): AsyncGenerator<StoredFile> {
    const StartAfter = after === '' ? undefined : this.#prefix + after
    for await (const page of this.#listPages({ Prefix: this.#prefix + prefix, StartAfter }, signal))
      for (const { Key = '', Size = 0 } of page.Contents ?? [])
        // Skip the empty placeholder objects that S3 web consoles create for directories.
        if (!Key.endsWith('/') && Key.endsWith(suffix))
          yield { name: this.#toName(Key), bytes: Size }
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
      const { Body } = await this.#call(signal, (options) =>
        this.#s3.getObject(request, options),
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
    const client = first.length < LARGE_UPLOAD.minBytes ? this.#s3 : this.#uploader
    await this.#call(signal, (options) => client.putObject(request, options))
    return first.length
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    await this.#call(signal, (options) => this.#s3.deleteObject(this.#locate(name), options))
  }

  [Symbol.dispose](): void {
    this.#s3.destroy()
    this.#uploader.destroy()
  }

  async *#listPages(
    range: Omit<Library.ListObjectsV2Request, 'Bucket'>,
    signal: AbortSignal,
  ): AsyncGenerator<Library.ListObjectsV2Output> {
    for (let request = { ...range, Bucket: this.#bucket }; ;) {
      const page = await this.#call(signal, (options) => this.#s3.listObjectsV2(request, options))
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
    const { UploadId } = await this.#call(signal, (options) =>
      this.#s3.createMultipartUpload(this.#locate(name), options),
    )
    const upload = { ...this.#locate(name), UploadId }
    const Parts: Library.CompletedPart[] = []
    let bytes = 0
    try {
      for (let part = first; part.length > 0; part = await rest.take(PART_BYTES)) {
        const request = { ...upload, ...toBody(part), PartNumber: Parts.length + 1 }
        const { ETag } = await this.#call(signal, (options) =>
          this.#uploader.uploadPart(request, options),
        )
        Parts.push({ ETag, PartNumber: request.PartNumber })
        bytes += part.length
      }
      await this.#call(signal, (options) =>
        this.#s3.completeMultipartUpload({ ...upload, MultipartUpload: { Parts } }, options),
      )
      return bytes
    } catch (error) {
      // Try to abort the multipart upload. If that fails, the uploaded parts remain until a bucket
      // lifecycle rule removes them.
      const abortSignal = AbortSignal.timeout(signal.aborted ? 500 : this.#idleTimeoutMs)
      await Promise.allSettled([this.#s3.abortMultipartUpload(upload, { abortSignal })])
      throw error
    }
  }

  #locate(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#bucket, Key: this.#prefix + name }
  }

  #call<Result>(
    signal: AbortSignal,
    request: (options: { readonly abortSignal: AbortSignal }) => Promise<Result>,
  ): Promise<Result> {
    return request({ abortSignal: signal }).catch((error: unknown) => this.#fail(error, signal))
  }

  /**
   * Throws a sanitised copy of an SDK error. The original error may contain the access key ID and
   * session token.
   */
  #fail(error: unknown, signal: AbortSignal): never {
    signal.throwIfAborted()
    const { name } = error as Error
    const [line] = describe(error).split('\n')
    const cause = Object.assign(new Error(line), { name })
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
