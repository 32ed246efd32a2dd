/** Reads pages from a file and validates their headers. */
import { checkSize } from './arguments.ts'
import { BoltFileError } from './error.ts'
import {
  META_BYTES,
  type Meta,
  PAGE_HEADER_BYTES,
  readMeta,
  readPageHeader,
  viewOf,
} from './format.ts'

/** The subset of Node's `FileHandle` needed to read a database. */
export interface BoltSource {
  read(
    buffer: Uint8Array,
    offset: number,
    length: number,
    position: number,
  ): Promise<{ readonly bytesRead: number }>
}

/** A page, including its overflow pages. */
export interface Page {
  readonly id: number
  readonly flags: number
  readonly count: number
  readonly bytes: Uint8Array
  /** Byte offset in the file. */
  readonly offset: number
}

/**
 * Page size limits. bbolt accepts any power of two in this range and defaults to the OS page size.
 */
export const MIN_PAGE_BYTES: number = 1 << 10
export const MAX_PAGE_BYTES: number = 1 << 25
/** Sanity limit on a single read. etcd's pages are at most a few megabytes, including overflow. */
const MAX_BYTES_AT_ONCE = 1 << 28
/** Maximum read-ahead. The read size doubles as long as access is sequential. */
const MAX_READ_AHEAD_BYTES = 1 << 19

/** A buffered region of the file. */
interface Window {
  readonly bytes: Uint8Array
  readonly offset: number
}

const NO_WINDOW: Window = { bytes: new Uint8Array(0), offset: 0 }

export class Pages {
  readonly meta: Meta
  readonly #source: BoltSource
  /**
   * Read buffers, most recently used first. There are two so that reading a branch page does not
   * reset the read-ahead for leaves.
   */
  #windows: readonly [Window, Window] = [NO_WINDOW, NO_WINDOW]
  readonly #onRead: (page: Page) => void

  constructor(source: BoltSource, meta: Meta, onRead: (page: Page) => void = () => {}) {
    this.#source = source
    this.meta = meta
    this.#onRead = onRead
  }

  /** Reads page `id`. `from` is the file offset of the referencing pointer, for error messages. */
  async read(id: number, from: number): Promise<Page> {
    const { pageSize, highWater } = this.meta
    if (id < 2 || id >= highWater) throw new BoltFileError(`reference to missing page ${id}`, from)
    const offset = id * pageSize
    const header = readPageHeader(viewOf(await this.#bytes(offset, PAGE_HEADER_BYTES)))
    if (header.id !== id)
      throw new BoltFileError(`page ${id} has id ${header.id} in its header`, offset)
    const length = (header.overflow + 1) * pageSize
    if (id + header.overflow >= highWater || length > MAX_BYTES_AT_ONCE)
      throw new BoltFileError(
        `page ${id} has an invalid overflow count of ${header.overflow}`,
        offset,
      )
    const bytes = await this.#bytes(offset, length)
    const page = { id, flags: header.flags, count: header.count, bytes, offset }
    this.#onRead(page)
    return page
  }

  async #bytes(offset: number, length: number): Promise<Uint8Array> {
    const { pageSize, highWater } = this.meta
    const [last, earlier] = this.#windows
    const reaches = (window: Window): boolean =>
      offset >= window.offset && offset <= window.offset + window.bytes.length + pageSize
    let window = this.#windows.find(reaches)
    const other = window === last ? earlier : last
    if (window === undefined || offset + length > window.offset + window.bytes.length) {
      const ahead = Math.min(2 * (window?.bytes.length ?? 0), MAX_READ_AHEAD_BYTES)
      const wanted = Math.min(Math.max(length, pageSize, ahead), highWater * pageSize - offset)
      window = { bytes: await readFully(this.#source, offset, wanted), offset }
    }
    this.#windows = [window, other]
    return window.bytes.subarray(offset - window.offset, offset - window.offset + length)
  }
}

/** Returns the newest valid meta page. One of the two may be torn after a power loss. */
export async function findMeta(source: BoltSource, sizeBytes: number): Promise<Meta> {
  if (typeof source?.read !== 'function')
    throw new TypeError('source must be an open file, such as a FileHandle of node:fs/promises')
  checkSize('sizeBytes', sizeBytes)
  const metaAt = async (offset: number): Promise<Meta | null> => {
    if (offset + PAGE_HEADER_BYTES + META_BYTES > sizeBytes) return null
    const start = offset + PAGE_HEADER_BYTES
    return readMeta(await readFully(source, start, META_BYTES), start)
  }
  const first = await metaAt(0)
  let second: Meta | null = null
  // If the first meta page is invalid, the page size is unknown, so try every possible size.
  const sizes = first === null ? [MIN_PAGE_BYTES, MAX_PAGE_BYTES] : [first.pageSize, first.pageSize]
  for (let size = sizes[0] ?? 0; second === null && size <= (sizes[1] ?? 0); size *= 2)
    second = await metaAt(size)
  const newest = (second?.transactionId ?? -1) > (first?.transactionId ?? -1) ? second : first
  if (newest === null) throw new BoltFileError('no valid meta page: not a bbolt file', 0)
  const { pageSize, highWater } = newest
  const isPossible =
    pageSize >= MIN_PAGE_BYTES &&
    pageSize <= MAX_PAGE_BYTES &&
    Number.isInteger(Math.log2(pageSize))
  if (!isPossible) throw new BoltFileError(`invalid page size ${pageSize}`, 0)
  if (highWater * pageSize > sizeBytes)
    throw new BoltFileError(
      `the file is truncated: it has ${sizeBytes} bytes of ${highWater * pageSize}`,
      sizeBytes,
    )
  return newest
}

async function readFully(source: BoltSource, offset: number, length: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(length)
  for (let at = 0; at < length;) {
    const { bytesRead } = await source.read(bytes, at, length - at, offset + at)
    if (bytesRead === 0) throw new BoltFileError('unexpected end of file', offset + at)
    at += bytesRead
  }
  return bytes
}
