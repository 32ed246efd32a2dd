import { checkOptions } from './arguments.ts'
import { BoltFileError } from './error.ts'
import {
  BRANCH_PAGE,
  BUCKET_BYTES,
  BUCKET_ELEMENT,
  compareKeys,
  ELEMENT_BYTES,
  LEAF_PAGE,
  MAX_KEY_BYTES,
  PAGE_HEADER_BYTES,
  readPageHeader,
  viewOf,
} from './format.ts'
import { type BoltSource, findMeta, type Page, Pages } from './pages.ts'

/**
 * A key with either a value or a nested bucket. The byte arrays are views into a read buffer, so
 * copy them before retaining them.
 */
export type BoltEntry =
  | { readonly key: Uint8Array; readonly value: Uint8Array; readonly bucket: null }
  | { readonly key: Uint8Array; readonly value: null; readonly bucket: BoltBucket }

export interface BoltBucket {
  /** Iterates over all entries in bytewise key order, yielding one page at a time. */
  entries(): AsyncGenerator<readonly BoltEntry[], void, undefined>
  /** Returns the entry with the largest key, or null if the bucket is empty. */
  last(): Promise<BoltEntry | null>
}

export interface BoltFile {
  /** Database size in bytes. The file may be longer. */
  readonly sizeBytes: number
  /** Page size in bytes. */
  readonly pageSize: number
  /** Id of the last committed transaction. */
  readonly transactionId: number
  /** The root bucket, which contains all top-level buckets. */
  readonly root: BoltBucket
}

export interface BoltFileOptions {
  /** Database size in bytes, excluding any trailing data in the file. */
  readonly sizeBytes: number
}

/** Sanity limit on tree depth. Valid trees are far shallower, since the minimum fan-out is two. */
const MAX_DEPTH = 48

/**
 * Opens a database for reading. The file must not be modified while it is in use. This function and
 * subsequent reads reject with a {@link BoltFileError} if the file is corrupt.
 */
export async function openBolt(source: BoltSource, options: BoltFileOptions): Promise<BoltFile> {
  checkOptions(options, 'sizeBytes')
  return fileOf(new Pages(source, await findMeta(source, options?.sizeBytes)))
}

export function fileOf(pages: Pages): BoltFile {
  const { pageSize, highWater, transactionId, root } = pages.meta
  const sizeBytes = highWater * pageSize
  return { sizeBytes, pageSize, transactionId, root: new Tree(pages, { page: root, from: 0 }) }
}

/** A bucket's root: either a page reference (page id and pointer offset) or an inline page. */
type Root = { readonly page: number; readonly from: number } | Page

/** The key range [from, to) of a subtree. */
interface Bounds {
  readonly from: Uint8Array | null
  readonly to: Uint8Array | null
}

interface Child extends Bounds {
  readonly page: number
  readonly offset: number
}

class Tree implements BoltBucket {
  readonly #pages: Pages
  readonly #root: Root

  constructor(pages: Pages, root: Root) {
    this.#pages = pages
    this.#root = root
  }

  async *entries(): AsyncGenerator<readonly BoltEntry[], void, undefined> {
    yield* this.#below(await this.#rootPage(), { from: null, to: null }, 0)
  }

  async last(): Promise<BoltEntry | null> {
    let page = await this.#rootPage()
    let bounds: Bounds = { from: null, to: null }
    for (let depth = 0; page.flags === BRANCH_PAGE; depth++) {
      checkDepth(page, depth)
      const child = childrenOf(page, bounds).at(-1) as Child
      page = await this.#pages.read(child.page, child.offset)
      bounds = child
    }
    return this.#entriesOf(page, bounds).at(-1) ?? null
  }

  async *#below(
    page: Page,
    bounds: Bounds,
    depth: number,
  ): AsyncGenerator<readonly BoltEntry[], void, undefined> {
    if (page.flags !== BRANCH_PAGE) {
      const entries = this.#entriesOf(page, bounds)
      if (entries.length > 0) yield entries
      return
    }
    checkDepth(page, depth)
    for (const child of childrenOf(page, bounds))
      yield* this.#below(await this.#pages.read(child.page, child.offset), child, depth + 1)
  }

  async #rootPage(): Promise<Page> {
    const root = this.#root
    return 'page' in root ? this.#pages.read(root.page, root.from) : root
  }

  #entriesOf(page: Page, bounds: Bounds): readonly BoltEntry[] {
    const { bytes, offset } = page
    if (page.flags !== LEAF_PAGE)
      throw new BoltFileError(`page ${page.id} has the wrong type ${page.flags}`, offset)
    const entries: BoltEntry[] = []
    const view = viewOf(bytes)
    checkCount(page)
    let last: Uint8Array | null = null
    for (let i = 0; i < page.count; i++) {
      const element = PAGE_HEADER_BYTES + i * ELEMENT_BYTES
      const start = element + view.getUint32(element + 4, true)
      const keyEnd = start + view.getUint32(element + 8, true)
      const end = keyEnd + view.getUint32(element + 12, true)
      const key = keyIn(page, { element, start, end: keyEnd })
      if (end > bytes.length)
        throw new BoltFileError(`the value ends beyond page ${page.id}`, offset + element)
      checkOrder(key, { after: last, ...bounds }, offset + element)
      last = key
      const value = bytes.subarray(keyEnd, end)
      entries.push(
        view.getUint32(element, true) & BUCKET_ELEMENT
          ? { key, value: null, bucket: this.#bucketIn(value, offset + keyEnd) }
          : { key, value, bucket: null },
      )
    }
    return entries
  }

  #bucketIn(value: Uint8Array, offset: number): BoltBucket {
    if (value.length < BUCKET_BYTES) throw new BoltFileError('incomplete bucket', offset)
    const root = Number(viewOf(value).getBigUint64(0, true))
    if (root !== 0) return new Tree(this.#pages, { page: root, from: offset })
    const bytes = value.subarray(BUCKET_BYTES)
    if (bytes.length < PAGE_HEADER_BYTES) throw new BoltFileError('incomplete bucket', offset)
    const { id, flags, count } = readPageHeader(viewOf(bytes))
    if (flags !== LEAF_PAGE) throw new BoltFileError('an inline bucket is not a leaf', offset)
    return new Tree(this.#pages, { id, flags, count, bytes, offset: offset + BUCKET_BYTES })
  }
}

function childrenOf(page: Page, bounds: Bounds): readonly Child[] {
  const { bytes, offset } = page
  const view = viewOf(bytes)
  checkCount(page)
  if (page.count === 0) throw new BoltFileError(`branch page ${page.id} is empty`, offset)
  const children: Child[] = []
  for (let i = page.count - 1; i >= 0; i--) {
    const element = PAGE_HEADER_BYTES + i * ELEMENT_BYTES
    const start = element + view.getUint32(element, true)
    const end = start + view.getUint32(element + 4, true)
    const from = keyIn(page, { element, start, end })
    const to = children.at(-1)?.from ?? null
    checkOrder(from, { after: null, from: bounds.from, to: to ?? bounds.to }, offset + element)
    const child = Number(view.getBigUint64(element + 8, true))
    children.push({ page: child, offset: offset + element, from, to: to ?? bounds.to })
  }
  return children.reverse()
}

function checkDepth(page: Page, depth: number): void {
  if (depth >= MAX_DEPTH)
    throw new BoltFileError(`page ${page.id} is ${depth} levels deep`, page.offset)
}

function checkCount({ id, count, bytes, offset }: Page): void {
  if (PAGE_HEADER_BYTES + count * ELEMENT_BYTES > bytes.length)
    throw new BoltFileError(`page ${id} is too small for ${count} elements`, offset)
}

function keyIn(
  { id, bytes, offset }: Page,
  {
    element,
    start,
    end,
  }: { readonly element: number; readonly start: number; readonly end: number },
): Uint8Array {
  if (end > bytes.length)
    throw new BoltFileError(`the key ends beyond page ${id}`, offset + element)
  if (end === start || end - start > MAX_KEY_BYTES)
    throw new BoltFileError(`invalid key of ${end - start} bytes`, offset + element)
  return bytes.subarray(start, end)
}

/** Enforces ascending key order, which also guarantees that scanning a corrupt file terminates. */
function checkOrder(
  key: Uint8Array,
  { after, from, to }: Bounds & { readonly after: Uint8Array | null },
  offset: number,
): void {
  const isOrdered =
    (after === null ? from === null || compareKeys(from, key) <= 0 : compareKeys(after, key) < 0) &&
    (to === null || compareKeys(key, to) < 0)
  if (!isOrdered) throw new BoltFileError('keys are not sorted', offset)
}
