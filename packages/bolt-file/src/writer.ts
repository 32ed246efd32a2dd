import { checkBytes, checkOptions, checkSize } from './arguments.ts'
import {
  BRANCH_PAGE,
  BUCKET_BYTES,
  BUCKET_ELEMENT,
  compareKeys,
  ELEMENT_BYTES,
  FREE_LIST_PAGE,
  LEAF_PAGE,
  MAX_KEY_BYTES,
  META_PAGE,
  PAGE_HEADER_BYTES,
  viewOf,
  writeMeta,
  writePageHeader,
} from './format.ts'
import { type FullPage, Layout } from './layout.ts'
import { MAX_PAGE_BYTES, MIN_PAGE_BYTES } from './pages.ts'

/** Precomputed file dimensions, required by {@link boltWriter}. */
export interface BoltSize {
  readonly pageSize: number
  /** Total number of pages. */
  readonly pages: number
  /** Page id of the root bucket. */
  readonly root: number
  readonly sizeBytes: number
}

/** Computes a file's size in advance. Pass bucket name, key and value sizes in write order. */
export interface BoltMeter {
  startBucket(nameBytes: number): void
  add(keyBytes: number, valueBytes: number): void
  finish(): BoltSize
}

/**
 * Writes a database file sequentially. Buckets, and keys within a bucket, must be added in
 * ascending byte order, or a RangeError is thrown.
 */
export interface BoltWriter {
  startBucket(name: Uint8Array): void
  /**
   * Copies a key and value into the current bucket. Throws a TypeError if called before
   * `startBucket` or after `finish`.
   */
  add(key: Uint8Array, value: Uint8Array): void
  /** Completes the file. Throws if the written content does not match the measured size. */
  finish(): void
  /** Returns the pages completed since the last call, in file order. */
  takePages(): readonly Uint8Array[]
}

export interface BoltWriterOptions {
  /**
   * Page size in bytes: a power of two from 1 KiB to 32 MiB. The default, 4096, is readable on
   * every platform.
   */
  readonly pageSize?: number
}

export function boltMeter(options: BoltWriterOptions = {}): BoltMeter {
  checkOptions(options, 'pageSize')
  const { pageSize = 4096 } = options
  checkPageSize(pageSize)
  const stage = new CallOrderGuard()
  const layout = new Layout(pageSize, () => {})
  const nameSizes: number[] = []
  const endBucket = (): void => {
    if (nameSizes.length > 0) layout.endTree()
  }
  return {
    startBucket(nameBytes) {
      checkSize('nameBytes', nameBytes)
      stage.enter('bucket')
      endBucket()
      nameSizes.push(nameBytes)
    },
    add(keyBytes, valueBytes) {
      checkSize('keyBytes', keyBytes)
      checkSize('valueBytes', valueBytes)
      stage.checkInBucket()
      layout.add(keyBytes, valueBytes)
    },
    finish() {
      stage.enter('finished')
      endBucket()
      for (const nameBytes of nameSizes) layout.add(nameBytes, BUCKET_BYTES)
      const root = layout.endTree()
      layout.takePage()
      const pages = layout.nextPage
      return { pageSize, pages, root, sizeBytes: pages * pageSize }
    },
  }
}

export function boltWriter(size: BoltSize): BoltWriter {
  if (!Number.isSafeInteger(size?.pages))
    throw new TypeError('size must be the result of meter.finish()')
  checkPageSize(size.pageSize)
  return new Writer({ ...size })
}

/** Enforces the method call order for meters and writers. */
class CallOrderGuard {
  #state: 'empty' | 'bucket' | 'finished' = 'empty'

  enter(next: 'bucket' | 'finished'): void {
    if (this.#state === 'finished') throw new TypeError('the file is finished')
    this.#state = next
  }

  checkInBucket(): void {
    if (this.#state !== 'bucket')
      throw new TypeError('add must be called after startBucket and before finish')
  }
}

/** A page element. In a branch page, the value is the child's page id. */
interface Element {
  readonly key: Uint8Array
  readonly value: Uint8Array | number
}

const BUFFER_BYTES = 64 << 10

/** Arena allocator that avoids the overhead of many small buffer allocations. */
class Arena {
  #buffer = new Uint8Array(0)
  #used = 0

  take(length: number): Uint8Array {
    if (this.#used + length > this.#buffer.length) {
      this.#buffer = new Uint8Array(Math.max(length, BUFFER_BYTES))
      this.#used = 0
    }
    this.#used += length
    return this.#buffer.subarray(this.#used - length, this.#used)
  }

  copy(bytes: Uint8Array): Uint8Array {
    const copy = this.take(bytes.length)
    copy.set(bytes)
    return copy
  }
}

class Writer implements BoltWriter {
  readonly #state = new CallOrderGuard()
  readonly #size: BoltSize
  readonly #layout: Layout
  /** Elements not yet written to a page, indexed by tree level. */
  readonly #elements: Element[][] = []
  #elementFlags = 0
  readonly #buckets: { readonly name: Uint8Array; root: number }[] = []
  #lastKey: Uint8Array | null = null
  #pages: Uint8Array[] = []
  readonly #pageMemory = new Arena()
  readonly #elementMemory = new Arena()

  constructor(size: BoltSize) {
    this.#size = size
    this.#layout = new Layout(size.pageSize, (page) => this.#write(page))
    for (const id of [0, 1]) this.#writeMeta(id)
  }

  startBucket(name: Uint8Array): void {
    checkKey(name, this.#buckets.at(-1)?.name ?? null)
    this.#state.enter('bucket')
    this.#endBucket()
    this.#buckets.push({ name: new Uint8Array(name), root: 0 })
    this.#lastKey = null
  }

  add(key: Uint8Array, value: Uint8Array): void {
    this.#state.checkInBucket()
    checkKey(key, this.#lastKey)
    checkBytes('a value', value)
    this.#lastKey = this.#elementMemory.copy(key)
    this.#add(this.#lastKey, this.#elementMemory.copy(value))
  }

  finish(): void {
    this.#state.enter('finished')
    this.#endBucket()
    this.#elementFlags = BUCKET_ELEMENT
    for (const { name, root } of this.#buckets) {
      const value = new Uint8Array(BUCKET_BYTES)
      viewOf(value).setBigUint64(0, BigInt(root), true)
      this.#add(name, value)
    }
    const root = this.#endTree()
    // Write an empty free list.
    this.#newPage({ id: this.#layout.takePage(), flags: FREE_LIST_PAGE, count: 0, pages: 1 })
    const { nextPage } = this.#layout
    if (root !== this.#size.root || nextPage !== this.#size.pages)
      throw new RangeError(
        `the content was measured as ${this.#size.pages} pages, but ${nextPage} were written`,
      )
  }

  takePages(): readonly Uint8Array[] {
    const pages = this.#pages
    this.#pages = []
    return pages
  }

  #endBucket(): void {
    const bucket = this.#buckets.at(-1)
    if (bucket !== undefined) bucket.root = this.#endTree()
  }

  #endTree(): number {
    const root = this.#layout.endTree()
    this.#elements.length = 0
    return root
  }

  #add(key: Uint8Array, value: Uint8Array): void {
    this.#elementsAt(0).push({ key, value })
    this.#layout.add(key.length, value.length)
  }

  #elementsAt(level: number): Element[] {
    return (this.#elements[level] ??= [])
  }

  #write({ level, count, id, pages }: FullPage): void {
    const bytes = this.#newPage({ id, flags: level === 0 ? LEAF_PAGE : BRANCH_PAGE, count, pages })
    const view = viewOf(bytes)
    const elements = this.#elementsAt(level).splice(0, count)
    let at = PAGE_HEADER_BYTES + count * ELEMENT_BYTES
    elements.forEach(({ key, value }, i) => {
      const element = PAGE_HEADER_BYTES + i * ELEMENT_BYTES
      if (typeof value === 'number') {
        view.setUint32(element, at - element, true)
        view.setUint32(element + 4, key.length, true)
        view.setBigUint64(element + 8, BigInt(value), true)
      } else {
        view.setUint32(element, this.#elementFlags, true)
        view.setUint32(element + 4, at - element, true)
        view.setUint32(element + 8, key.length, true)
        view.setUint32(element + 12, value.length, true)
        bytes.set(value, at + key.length)
      }
      bytes.set(key, at)
      at += key.length + (typeof value === 'number' ? 0 : value.length)
    })
    const first = elements[0]
    // Copy the key, because a view would retain its whole backing buffer until the branch is full.
    if (first !== undefined) this.#elementsAt(level + 1).push({ key: first.key.slice(), value: id })
  }

  #writeMeta(id: number): void {
    const { pageSize, pages, root } = this.#size
    const bytes = this.#newPage({ id, flags: META_PAGE, count: 0, pages: 1 })
    writeMeta(bytes.subarray(PAGE_HEADER_BYTES), {
      pageSize,
      root,
      freeList: pages - 1,
      highWater: pages,
      transactionId: id,
    })
  }

  #newPage(page: Omit<FullPage, 'level'> & { readonly flags: number }): Uint8Array {
    const { id, flags, count, pages } = page
    const bytes = this.#pageMemory.take(pages * this.#size.pageSize)
    writePageHeader(viewOf(bytes), { id, flags, count, overflow: pages - 1 })
    this.#pages.push(bytes)
    return bytes
  }
}

function checkKey(key: Uint8Array, last: Uint8Array | null): void {
  checkBytes('a key or name', key)
  if (key.length === 0 || key.length > MAX_KEY_BYTES)
    throw new RangeError(`a key must have 1 to ${MAX_KEY_BYTES} bytes: ${key.length}`)
  if (last !== null && compareKeys(last, key) >= 0)
    throw new RangeError('keys must be in ascending order')
}

function checkPageSize(bytes: number): void {
  checkSize('pageSize', bytes)
  if (bytes < MIN_PAGE_BYTES || bytes > MAX_PAGE_BYTES || (bytes & (bytes - 1)) !== 0)
    throw new RangeError(`pageSize must be a power of two from 1 KiB to 32 MiB, not ${bytes}`)
}
