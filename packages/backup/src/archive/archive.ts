/**
 * The storage format of archive files. Each file is a one-line JSON header followed by a body. The
 * file is gzip-compressed and optionally encrypted. A full backup's body is an etcd snapshot.
 */
import type { KeyObject } from 'node:crypto'
import { isDeepStrictEqual } from 'node:util'
import type { BackupStatus } from '@coracle/etcd-protocol/internal'
import { ByteReader, type Chunks, concat } from '../base/bytes.ts'
import { damaged, isForbidden, isRejected } from '../base/error.ts'
import type { Store, StoredFile } from '../store/store.ts'
import { decrypt, encrypt } from './encryption.ts'
import {
  type ArchiveFile,
  type FileMetadata,
  formatName,
  heartbeatName,
  isTimelineDirectory,
  nameBefore,
  parseName,
  PROBE_NAME,
  sharedMarkerName,
} from './names.ts'
import type { Platform } from './platform.ts'

/** Identifies the cluster that was backed up. All files in a timeline have the same origin. */
export interface Origin extends Pick<BackupStatus, 'parent'> {
  readonly lineage: string
  /** Hex-encoded cluster ID. */
  readonly clusterId: string
}

/**
 * A sample of a backed-up write: the base64 key, the revision and a hash of the value (empty for a
 * deletion). If the cluster later has a different value at that revision, its history has diverged
 * from the backup.
 */
export type WriteSample = readonly [key: string, revision: number, digest: string]

export interface Header {
  readonly origin: Origin
  /** Name of the preceding file, used to detect and report missing files. */
  readonly previous: string | null
  /**
   * Samples of recent writes. The next backup agent checks them against the cluster before it
   * resumes the backup.
   */
  readonly witnesses: readonly WriteSample[]
  /** Fingerprint of the users and roles, used to detect changes to them. */
  readonly usersMark: string
  /**
   * The time range that occurred twice because the system clock was set back. For example, setting
   * the clock from 10:30 to 10:15 repeats 10:15 to 10:30. Null if the clock was never set back.
   * Undefined if release 0.4 started the timeline.
   */
  readonly repeatedTimes?: readonly [earliest: number, latest: number] | null | undefined
  /**
   * All writes committed before this time are in this file or an earlier one. The time in the file
   * name is much later if the agent had a backlog. Undefined in files of releases before 0.6.
   */
  readonly savedUntil?: number | undefined
  /**
   * The revision of the timeline's newest full backup whose upload had completed, or 0. It
   * distinguishes a lost full backup from an interrupted upload. Undefined in files of releases
   * before 0.6.
   */
  readonly fullRevision?: number | undefined
}

export interface OpenFile extends AsyncDisposable {
  readonly header: Header
  /** The file contents. Iteration throws if any part of the file is corrupt. */
  readonly body: AsyncIterable<Uint8Array>
}

export interface ReadOptions {
  readonly signal: AbortSignal
  /** Called with the size of each chunk read from the store. */
  readonly count?: (bytes: number) => void
}

interface Content {
  readonly header: Header
  readonly body: Chunks
}

interface FileRange {
  readonly signal: AbortSignal
  readonly kind?: FileMetadata['kind']
  /** Lists only files whose last revision is at least this value. */
  readonly fromRevision?: number
  readonly onForeign?: (name: string) => void
}

const FORMAT = 1

/**
 * Reads and writes archive files. Methods reject with `DAMAGED` if a file is corrupt, or with
 * `WRONG_KEY` if it cannot be decrypted. Storage errors are passed through.
 */
export class Archive implements Disposable {
  readonly address: string
  /** Warnings about the archive's path or URL, such as a suspected typo. */
  readonly warnings: readonly string[]
  readonly platform: Platform
  readonly #store: Store
  readonly #key: KeyObject | null

  constructor(
    store: Store,
    key: KeyObject | null,
    warnings: readonly string[],
    platform: Platform,
  ) {
    this.platform = platform
    this.address = store.address
    this.warnings = warnings
    this.#store = store
    this.#key = key
  }

  /** Lists timeline directories from oldest to newest, including empty ones. */
  async listTimelines(
    signal: AbortSignal,
    onForeign?: FileRange['onForeign'],
  ): Promise<readonly string[]> {
    const timelines: string[] = []
    for await (const name of this.#store.listTopLevel(signal)) {
      if (isTimelineDirectory(name)) timelines.push(name.slice(0, -1))
      else if (onForeign !== undefined && !name.startsWith(PROBE_NAME)) {
        const foreign = name.endsWith('/') ? (await this.#findFirst(name, signal))?.name : name
        if (foreign !== undefined) onForeign(foreign)
      }
    }
    return timelines.sort()
  }

  /** Streams a timeline's files, ordered by their last revision and then by time. */
  async *listFiles(timeline: string, range: FileRange): AsyncGenerator<ArchiveFile> {
    const { signal, kind, fromRevision = 0, onForeign } = range
    const selection = {
      prefix: `${timeline}/`,
      ...(fromRevision > 0 && { after: nameBefore(timeline, fromRevision) }),
      ...(kind && { suffix: `.${kind}` }),
    }
    for await (const file of this.#store.list(selection, signal)) {
      const metadata = parseName(file.name)
      if (metadata !== null) yield Object.assign(metadata, file)
      else if (![heartbeatName(timeline), sharedMarkerName(timeline)].includes(file.name))
        onForeign?.(file.name)
    }
  }

  /** Returns the file size, or undefined if the file does not exist. */
  async sizeOf(name: string, signal: AbortSignal): Promise<number | undefined> {
    const file = await this.#findFirst(name, signal)
    return file?.name === name ? file.bytes : undefined
  }

  /**
   * Tests access to the archive by writing a file, reading it back and listing the root directory.
   */
  async probe(signal: AbortSignal): Promise<void> {
    const test = async (name: string): Promise<void> => {
      await this.#store.write(name, [Buffer.from('\n')], signal)
      for await (const _ of this.#store.read(name, signal));
    }
    await test(PROBE_NAME).catch((error: unknown) => {
      if (!isForbidden(error)) throw error
      // The bucket may forbid overwrites.
      return test(`${PROBE_NAME}-${this.platform.randomHex(16)}`)
    })
    await this.listTimelines(signal)
  }

  /** Writes an immutable file. It is safe to retry, even if the bucket forbids overwrites. */
  async write(metadata: FileMetadata, content: Content, signal: AbortSignal): Promise<ArchiveFile> {
    const name = formatName(metadata)
    const bytes = await this.writeAs(name, content, signal).catch(async (error: unknown) => {
      if (!isRejected(error)) throw error
      // If this check fails too, the rejection is the more useful error.
      const stored = await this.#findWritten(name, content.header, signal).catch(() => undefined)
      if (stored === undefined) throw error
      return stored
    })
    return { ...metadata, name, bytes }
  }

  /** Writes a file with the given name. Returns the number of bytes stored. */
  async writeAs(name: string, { header, body }: Content, signal: AbortSignal): Promise<number> {
    const line = Buffer.from(`${formatHeader(name, header)}\n`)
    const packed = this.platform.gzip(concat(line, body))
    const chunks = this.#key === null ? packed : encrypt(name, packed, this.#key)
    return await this.#store.write(name, chunks, signal)
  }

  async open(name: string, { signal, count }: ReadOptions): Promise<OpenFile> {
    const stored = counted(this.#store.read(name, signal), count)
    const reader = new ByteReader(decompress(name, decrypt(name, stored, this.#key), this.platform))
    const close = (): Promise<void> => reader[Symbol.asyncDispose]()
    try {
      const header = parseHeader(name, await reader.takeLine())
      return { header, body: reader.rest(), [Symbol.asyncDispose]: close }
    } catch (error) {
      await close()
      throw error
    }
  }

  async readHeader(name: string, signal: AbortSignal): Promise<Header> {
    await using file = await this.open(name, { signal })
    return file.header
  }

  /** Reads the entire file to verify its checksum. */
  async verify(name: string, signal: AbortSignal): Promise<Header> {
    await using file = await this.open(name, { signal })
    for await (const _ of file.body);
    return file.header
  }

  remove(name: string, signal: AbortSignal): Promise<void> {
    return this.#store.remove(name, signal)
  }

  [Symbol.dispose](): void {
    this.#store[Symbol.dispose]()
  }

  /**
   * Returns the size of an intact file that has this name and header. Such a file was stored by an
   * earlier attempt whose response was lost.
   */
  async #findWritten(
    name: string,
    header: Header,
    signal: AbortSignal,
  ): Promise<number | undefined> {
    const stored = await this.verify(name, signal)
    const isSame = isDeepStrictEqual(stored, parseHeader(name, formatHeader(name, header)))
    return isSame ? await this.sizeOf(name, signal) : undefined
  }

  async #findFirst(prefix: string, signal: AbortSignal): Promise<StoredFile | undefined> {
    for await (const file of this.#store.list({ prefix }, signal)) return file
    return undefined
  }
}

/**
 * Records a backward clock jump in the header. `previous` and `next` are the timestamps of two
 * consecutive files. Returns the header unchanged if they are in order.
 */
export function trackClock(header: Header, previous: number, next: number): Header {
  if (next >= previous || header.repeatedTimes === undefined) return header
  const [earliest, latest] = header.repeatedTimes ?? [next, previous]
  return { ...header, repeatedTimes: [Math.min(earliest, next), Math.max(latest, previous)] }
}

function formatHeader(name: string, header: Header): string {
  return JSON.stringify({ format: FORMAT, name, ...header })
}

function parseHeader(name: string, line: string): Header {
  let header: Header & { readonly format: unknown; readonly name: unknown }
  try {
    header = Object(JSON.parse(line)) as typeof header
  } catch (cause) {
    throw damaged(name, 'is corrupt: its header is invalid', cause)
  }
  if (header.format !== FORMAT)
    throw damaged(name, 'has an unknown format, and may have been written by a newer release')
  if (header.name !== name)
    throw damaged(name, `is misnamed: it was written as ${String(header.name)}`)
  const { origin, previous, witnesses, usersMark, repeatedTimes, savedUntil, fullRevision } = header
  return { origin, previous, witnesses, usersMark, repeatedTimes, savedUntil, fullRevision }
}

async function* decompress(
  name: string,
  chunks: Chunks,
  platform: Platform,
): AsyncGenerator<Uint8Array> {
  try {
    yield* platform.gunzip(chunks)
  } catch (cause) {
    const { code, message } = Object(cause) as NodeJS.ErrnoException
    if (!String(code).startsWith('Z_')) throw cause
    throw damaged(name, `is corrupt: gzip reports ${message}`, cause)
  }
}

async function* counted(chunks: Chunks, count: ReadOptions['count']): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    count?.(chunk.length)
    yield chunk
  }
}
