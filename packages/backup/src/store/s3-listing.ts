/** Sorts the listings of S3-compatible stores that do not list by name, such as Storj. */
import { BackupError } from '../base/error.ts'
import { sortNames } from './sort-names.ts'
import type { ListOptions, StoredFile } from './store.ts'

/** Lists the pages of files with a prefix. `after` is empty to list all of them. */
type ListPages = (
  prefix: string,
  after: string,
  signal: AbortSignal,
) => AsyncIterable<readonly StoredFile[]>

/** Separates a name from its size. It sorts before every character of a name. */
const SEPARATOR = '\u0001'
/** This many sorted names prove that a store lists by name. Fewer could be sorted by chance. */
const PROOF_NAMES = 32

export class SortedListing {
  readonly #address: string
  readonly #scratch: string
  readonly #listPages: ListPages
  #isUnordered = false
  #isOrderProven = false

  constructor(address: string, scratch: string, listPages: ListPages) {
    this.#address = address
    this.#scratch = scratch
    this.#listPages = listPages
  }

  /**
   * Streams the store's pages if they are in order, and otherwise sorts the whole listing. `after`
   * is sent only to a store whose order is proven, because another store would interpret it in its
   * own order and omit files.
   */
  async *list(options: ListOptions, signal: AbortSignal): AsyncGenerator<StoredFile> {
    const { prefix = '', after = '', suffix = '', unordered = false } = options
    const isSelected = ({ name }: StoredFile): boolean => name > after && name.endsWith(suffix)
    if (unordered) {
      for await (const page of this.#listPages(prefix, '', signal)) yield* page.filter(isSelected)
      return
    }
    if (this.#isUnordered) return yield* this.#sort(options, signal)
    const start = this.#isOrderProven ? after : ''
    let [last, count, hasYielded] = [start, 0, false]
    let pending: readonly StoredFile[] = []
    for await (const page of this.#listPages(prefix, start, signal)) {
      if (page.some(({ name }, at) => name <= (page[at - 1]?.name ?? last))) {
        this.#isUnordered = true
        if (!hasYielded) return yield* this.#sort(options, signal)
        throw new BackupError(
          'UNAVAILABLE',
          `${this.#address}: the store does not list objects in name order, although its first page was sorted. An agent retries by itself. To restore or verify, copy the archive to a directory`,
        )
      }
      last = page.at(-1)?.name ?? last
      count += page.length
      pending = [...pending, ...page.filter(isSelected)]
      this.#isOrderProven ||= count >= PROOF_NAMES
      if (!this.#isOrderProven) continue
      // Start again to let the store skip the remaining names up to `after`.
      if (last < after) return yield* this.list(options, signal)
      hasYielded ||= pending.length > 0
      yield* pending
      pending = []
    }
    yield* pending
  }

  async *#sort(options: ListOptions, signal: AbortSignal): AsyncGenerator<StoredFile> {
    const list = (from = ''): AsyncIterable<string> => this.#listEntries(options, from, signal)
    for await (const entry of sortNames(list, this.#scratch)) {
      const at = entry.lastIndexOf(SEPARATOR)
      yield { name: entry.slice(0, at), bytes: Number(entry.slice(at + 1)) }
    }
  }

  async *#listEntries(
    { prefix = '', after = '', suffix = '' }: ListOptions,
    from: string,
    signal: AbortSignal,
  ): AsyncGenerator<string> {
    // Filter on the client, because the store would interpret `after` in its own order.
    for await (const page of this.#listPages(prefix, '', signal))
      for (const { name, bytes } of page) {
        const entry = name + SEPARATOR + bytes
        if (name > after && name.endsWith(suffix) && entry > from) yield entry
      }
  }
}
