/** Reads the pages of a file, and checks what their headers say before it is used. */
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

/** The part of Node's `FileHandle` that reads. */
export interface BoltSource {
  read(
    buffer: Uint8Array,
    offset: number,
    length: number,
    position: number,
  ): Promise<{ readonly bytesRead: number }>
}

/** A page with the pages that it continues on. */
export interface Page {
  readonly id: number
  readonly flags: number
  readonly count: number
  readonly bytes: Uint8Array
  /** In the file. */
  readonly offset: number
}

/** bbolt accepts any power of two in this range, and writes the page size of the operating system. */
export const MIN_PAGE_BYTES: number = 1 << 10
export const MAX_PAGE_BYTES: number = 1 << 25
/** A page with a value of etcd has a few megabytes at most. */
const MAX_BYTES_AT_ONCE = 1 << 28
/** While pages are read in their order in the file, ever more of them are read at once. */
const MAX_READ_AHEAD_BYTES = 1 << 19

/** Bytes that were read, and their place in the file. */
interface Window {
  readonly bytes: Uint8Array
  readonly offset: number
}

const NO_WINDOW: Window = { bytes: new Uint8Array(0), offset: 0 }

export class Pages {
  readonly meta: Meta
  readonly #source: BoltSource
  /** The last one used comes first. With two, reading a branch does not end the run of leaves. */
  #windows: readonly [Window, Window] = [NO_WINDOW, NO_WINDOW]
  readonly #onRead: (page: Page) => void

  constructor(source: BoltSource, meta: Meta, onRead: (page: Page) => void = () => {}) {
    this.#source = source
    this.meta = meta
    this.#onRead = onRead
  }

  /** `from` is the place of the reference to this page, in bytes. */
  async read(id: number, from: number): Promise<Page> {
    const { pageSize, highWater } = this.meta
    if (id < 2 || id >= highWater) throw new BoltFileError(`reference to missing page ${id}`, from)
    const offset = id * pageSize
    const header = readPageHeader(viewOf(await this.#bytes(offset, PAGE_HEADER_BYTES)))
    if (header.id !== id) throw new BoltFileError(`page ${id} says that it is ${header.id}`, offset)
    const length = (header.overflow + 1) * pageSize
    if (id + header.overflow >= highWater || length > MAX_BYTES_AT_ONCE)
      throw new BoltFileError(`page ${id} continues on ${header.overflow} more pages`, offset)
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

/** The newer one of the two meta pages, if a power loss has not torn it. */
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
  // Without the first one, nothing says where the second one is.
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
    if (bytesRead === 0) throw new BoltFileError('the file has become shorter', offset + at)
    at += bytesRead
  }
  return bytes
}
