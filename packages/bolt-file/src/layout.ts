import { ELEMENT_BYTES, PAGE_HEADER_BYTES } from './format.ts'

/** A page whose elements are all known. */
export interface FullPage {
  /** 0 for leaves. */
  readonly level: number
  readonly count: number
  readonly id: number
  /** With the pages that it continues on. */
  readonly pages: number
}

/** The number of elements in a page, and its size with the header. */
interface Extent {
  readonly count: number
  readonly bytes: number
}

/** The elements of a level that are in no page yet. */
interface Level {
  /** The size of each one's key. */
  readonly keySizes: number[]
  /** With the header of a page. */
  bytes: number
  /** The first elements, once it is known that no other fits in their page. */
  full: Extent | null
}

/** bbolt panics when it rebalances below a branch with one child. */
const MIN_CHILDREN = 2
/** A page counts its elements in 16 bits, which the largest pages would exceed. */
const MAX_ELEMENTS = 1 << 15

/**
 * Decides where pages end and which numbers they get, from the sizes of keys and values alone. So
 * the size of a file is known before its first byte, and measuring and writing cannot disagree.
 * Pages get their numbers in the order in which they are full: leaves, and each branch behind the
 * pages below it.
 */
export class Layout {
  readonly pageSize: number
  readonly #onFull: (page: FullPage) => void
  readonly #levels: Level[] = []
  /** The first pages hold the meta pages. */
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

  /** Ends a tree, and returns the number of its root page. */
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
   * A full page is placed only when enough elements follow for another one. If the tree ends before
   * that, the rest joins it, and it continues on the next page.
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

  /** Gives the next page number to the first elements of a level. */
  #place(level: number, { count, bytes }: Extent): number {
    const id = this.#nextPage
    const pages = Math.ceil(bytes / this.pageSize)
    this.#nextPage += pages
    this.#onFull({ level, count, id, pages })
    return id
  }
}
