import { checkOptions } from './arguments.ts'
import { BoltFileError } from './error.ts'
import { FREE_LIST_PAGE, MANY_FREE_PAGES, PAGE_HEADER_BYTES, viewOf } from './format.ts'
import { type BoltSource, findMeta, type Page, Pages } from './pages.ts'
import { type BoltBucket, type BoltFileOptions, fileOf } from './reader.ts'

/**
 * Runs a consistency check like `bbolt check`: reads the entire file and verifies that every page
 * is either free or owned by exactly one bucket. Rejects with a {@link BoltFileError} on the first
 * inconsistency.
 */
export async function checkBolt(source: BoltSource, options: BoltFileOptions): Promise<void> {
  checkOptions(options, 'sizeBytes')
  const meta = await findMeta(source, options?.sizeBytes)
  const used = new PageSet(meta.highWater)
  const use = ({ id, bytes, offset }: Page): void => {
    for (let page = id; page < id + bytes.length / meta.pageSize; page++)
      if (!used.add(page)) throw new BoltFileError(`page ${page} is referenced twice`, offset)
  }
  const pages = new Pages(source, meta, use)
  await checkBucket(fileOf(pages).root)
  // If there is no free list, bbolt treats all unreachable pages as free.
  if (meta.freeList === null) return
  for (const page of freePages(await pages.read(meta.freeList, 0)))
    if (page < 2 || page >= meta.highWater || !used.add(page))
      throw new BoltFileError(
        `invalid free list entry: page ${page}`,
        meta.freeList * meta.pageSize,
      )
  for (let page = 2; page < meta.highWater; page++)
    if (used.add(page))
      throw new BoltFileError(`page ${page} is neither used nor free`, page * meta.pageSize)
}

async function checkBucket(bucket: BoltBucket): Promise<void> {
  for await (const entries of bucket.entries())
    for (const entry of entries) if (entry.bucket !== null) await checkBucket(entry.bucket)
}

function* freePages({ id, flags, count, bytes, offset }: Page): Generator<number, void, undefined> {
  if (flags !== FREE_LIST_PAGE)
    throw new BoltFileError(`page ${id} is not a free list page`, offset)
  const view = viewOf(bytes)
  const first = PAGE_HEADER_BYTES + (count === MANY_FREE_PAGES ? 8 : 0)
  const length =
    count === MANY_FREE_PAGES ? Number(view.getBigUint64(PAGE_HEADER_BYTES, true)) : count
  if (first + length * 8 > bytes.length)
    throw new BoltFileError(`page ${id} is too small for ${length} free list entries`, offset)
  for (let i = 0; i < length; i++) yield Number(view.getBigUint64(first + i * 8, true))
}

/** A bitmap of page ids. */
class PageSet {
  readonly #bits: Uint8Array

  constructor(pages: number) {
    this.#bits = new Uint8Array(Math.ceil(pages / 8))
  }

  /** Adds a page id. Returns false if it was already present. */
  add(page: number): boolean {
    const bit = 1 << (page & 7)
    const at = Math.floor(page / 8)
    const byte = this.#bits[at] ?? 0
    this.#bits[at] = byte | bit
    return (byte & bit) === 0
  }
}
