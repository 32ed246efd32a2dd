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

export class SortedListing {
  readonly #address: string
  readonly #scratch: string
  readonly #listPages: ListPages
  #isUnordered = false

  constructor(address: string, scratch: string, listPages: ListPages) {
    this.#address = address
    this.#scratch = scratch
    this.#listPages = listPages
  }

  /** Streams the store's pages while they are in order, and otherwise sorts the whole listing. */
  async *list(options: ListOptions, signal: AbortSignal): AsyncGenerator<StoredFile> {
    const { prefix = '', after = '', suffix = '', unordered = false } = options
    if (this.#isUnordered && !unordered) return yield* this.#sort(options, signal)
    let last = after
    for await (const page of this.#listPages(prefix, after, signal)) {
      if (!unordered && page.some(({ name }, at) => name <= (page[at - 1]?.name ?? last))) {
        this.#isUnordered = true
        if (last === after) return yield* this.#sort(options, signal)
        throw new BackupError(
          'UNAVAILABLE',
          `${this.#address}: the store does not list objects in name order, although its first page was sorted. An agent retries by itself. To restore or verify, copy the archive to a directory`,
        )
      }
      last = page.at(-1)?.name ?? last
      yield* page.filter(({ name }) => name.endsWith(suffix))
    }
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
