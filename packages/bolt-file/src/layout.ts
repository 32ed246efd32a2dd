import { ELEMENT_BYTES, PAGE_HEADER_BYTES } from './format.ts'

/** A completed page that is ready to be written. */
export interface FullPage {
  /** Height in the tree. Leaves are at level 0. */
  readonly level: number
  readonly count: number
  readonly id: number
  /** Page count, including overflow pages. */
  readonly pages: number
}

/** A page's element count and byte size, including the header. */
interface Extent {
  readonly count: number
  readonly bytes: number
}

/** Elements at one tree level that have not been assigned to a page yet. */
interface Level {
  /** Key size of each pending element. */
  readonly keySizes: number[]
  /** Total size, including a page header. */
  bytes: number
  /** The leading elements that fill a page, or null if the page still has free space. */
  full: Extent | null
}

/** Minimum children per branch. bbolt panics during rebalancing if a branch has only one child. */
const MIN_CHILDREN = 2
/** Maximum elements per page. Very large pages could otherwise overflow the 16-bit count. */
const MAX_ELEMENTS = 1 << 15

/**
 * Computes page boundaries and page ids from key and value sizes alone, so the file size is known
 * before writing starts. The meter and the writer share this class and therefore always agree. Ids
 * are assigned as pages fill up, which places each branch after its children.
 */
export class Layout {
  readonly pageSize: number
  readonly #onFull: (page: FullPage) => void
  readonly #levels: Level[] = []
  /** Pages 0 and 1 are the meta pages. */
  #nextPage = 2

  constructor(pageSize: number, onFull: (page: FullPage) => void) {
    this.pageSize = pageSize
    this.#onFull = onFull
  }

  get nextPage(): number {
    return this.#nextPage
  }

  takePage(): number {
    return this.#nextPage++
  }

  add(keyBytes: number, valueBytes: number): void {
    this.#addAt(0, keyBytes, valueBytes)
  }

  /** Finishes the current tree and returns its root page id. */
  endTree(): number {
    for (let level = 0; ; level++) {
      const { keySizes, bytes } = this.#level(level)
      const id = this.#place(level, { count: keySizes.length, bytes })
      if (level === this.#levels.length - 1) {
        this.#levels.length = 0
        return id
      }
      this.#addAt(level + 1, keySizes[0] as number, 0)
    }
  }

  /**
   * Adds an element at `level`. A full page is not emitted until enough elements remain to form a
   * valid sibling. If the tree is finished first, the remainder goes into that page's overflow.
   */
  #addAt(level: number, keyBytes: number, valueBytes: number): void {
    const open = this.#level(level)
    const { keySizes } = open
    const bytes = ELEMENT_BYTES + keyBytes + valueBytes
    const minCount = level === 0 ? 1 : MIN_CHILDREN
    const fits = open.bytes + bytes <= this.pageSize && keySizes.length < MAX_ELEMENTS
    if (!fits && keySizes.length >= minCount)
      open.full ??= { count: keySizes.length, bytes: open.bytes }
    keySizes.push(keyBytes)
    open.bytes += bytes
    const { full } = open
    if (full === null || keySizes.length - full.count < minCount) return
    const [firstKeyBytes] = keySizes.splice(0, full.count)
    open.bytes -= full.bytes - PAGE_HEADER_BYTES
    open.full = null
    this.#place(level, full)
    this.#addAt(level + 1, firstKeyBytes as number, 0)
  }

  #level(level: number): Level {
    return (this.#levels[level] ??= { keySizes: [], bytes: PAGE_HEADER_BYTES, full: null })
  }

  /** Allocates a page for the leading elements of a level and returns its id. */
  #place(level: number, { count, bytes }: Extent): number {
    const id = this.#nextPage
    const pages = Math.ceil(bytes / this.pageSize)
    this.#nextPage += pages
    this.#onFull({ level, count, id, pages })
    return id
  }
}
