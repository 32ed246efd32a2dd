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

interface OpenPage {
  count: number
  bytes: number
  firstKeyBytes: number
}

/**
 * Decides where pages end and which numbers they get, from the sizes of keys and values alone. So
 * the size of a file is known before its first byte, and measuring and writing cannot disagree.
 * Pages get their numbers in the order in which they are full: leaves, and each branch behind the
 * pages below it.
 */
export class Layout {
  readonly pageSize: number
  readonly #onFull: (page: FullPage) => void
  /** The page of each level that is being filled. */
  readonly #open: OpenPage[] = []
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
    if (this.#open.length === 0) this.#openPage(0)
    for (let level = 0; ; level++) {
      const isRoot = level === this.#open.length - 1
      const id = this.#finish(level, isRoot)
      if (!isRoot) continue
      this.#open.length = 0
      return id
    }
  }

  #addAt(level: number, keyBytes: number, valueBytes: number): void {
    const bytes = ELEMENT_BYTES + keyBytes + valueBytes
    let page = this.#open[level] ?? this.#openPage(level)
    // A branch has two children at least, or long keys would need ever more levels.
    if (page.count >= (level === 0 ? 1 : 2) && page.bytes + bytes > this.pageSize) {
      this.#finish(level, false)
      page = this.#openPage(level)
    }
    if (page.count === 0) page.firstKeyBytes = keyBytes
    page.count += 1
    page.bytes += bytes
  }

  #openPage(level: number): OpenPage {
    return (this.#open[level] = { count: 0, bytes: PAGE_HEADER_BYTES, firstKeyBytes: 0 })
  }

  #finish(level: number, isRoot: boolean): number {
    const { count, bytes, firstKeyBytes } = this.#open[level] as OpenPage
    const id = this.#nextPage
    const pages = Math.ceil(bytes / this.pageSize)
    this.#nextPage += pages
    this.#onFull({ level, count, id, pages })
    if (!isRoot) this.#addAt(level + 1, firstKeyBytes, 0)
    return id
  }
}
