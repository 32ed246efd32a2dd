/** An index, as one attempt sees it. */
import { checkOptions } from '../base/checks.ts'
import { TablesError } from '../base/errors.ts'
import { findIndex, type StoredIndex } from '../format/catalog.ts'
import { parseJson } from '../format/json.ts'
import { encodeKey, encodeParts, prefixRange, type Scalar, tupleRange } from '../format/keys.ts'
import { type Context, readCatalog } from './context.ts'
import type { Entry, Index, ListOptions } from './definition.ts'
import { listEntryWrites, parseOwner, toEntryKey, toStoredEntryKey } from './entries.ts'
import { LIST_OPTIONS, planListing, skipPast } from './listing.ts'

type Values = Scalar | readonly Scalar[]

export class IndexHandle implements Index {
  readonly #context: Context
  /** As `table.index`. */
  readonly #name: string
  readonly #space: string

  constructor(context: Context, name: string) {
    this.#context = context
    this.#name = name
    this.#space = context.store.layout.space(name)
  }

  async get(values: Values): Promise<Entry | undefined> {
    const index = await this.#readIndex()
    const parts = [values].flat()
    if (parts.length !== index.on.length)
      throw new TypeError(`${this.#name}.get needs one value for each of ${index.on.join(', ')}`)
    if (!index.unique) return (await this.list(parts, { limit: 1 }))[0]
    const entry = this.#space + encodeParts(parts)
    const own = await listEntryWrites(this.#context, index)
    const owner = own.has(entry) ? own.get(entry) : await this.#context.attempt.getBefore(entry)
    return owner === undefined ? undefined : await this.#readRow(index, entry, owner)
  }

  async list(...args: [Values?, ListOptions<Scalar, Entry>?]): Promise<Entry[]> {
    // A value that is undefined by mistake must not list the rows of everybody.
    const [values, options = {}] = args.length === 0 ? [[]] : args
    checkOptions('the options of list', options, LIST_OPTIONS)
    const parts = [values].flat() as Scalar[]
    const start = this.#space + encodeParts(parts)
    const index = await this.#readIndex()
    const isBounded = options.from !== undefined || options.to !== undefined
    if (parts.length + Number(isBounded) > index.on.length)
      throw new TypeError(
        `${this.#name} has too few fields for these values and bounds: ${index.on.join(', ')}`,
      )
    const listing = planListing(
      parts.length === 0 ? prefixRange(start) : tupleRange(start),
      options,
      {
        bound: (bound) => this.#space + encodeParts([...parts, bound]),
        cursor: (after) => this.#locate(index, after),
      },
    )
    const own = await listEntryWrites(this.#context, index)
    const rows: Entry[] = []
    for (let { range } = listing; ;) {
      const limit = listing.limit - rows.length
      const entries = await this.#context.attempt.scan(range, { ...listing, limit }, own)
      for (const row of await Promise.all(entries.map((entry) => this.#readRow(index, ...entry))))
        if (row !== undefined) rows.push(row)
      const last = entries[limit - 1]
      if (last === undefined || rows.length === listing.limit) return rows
      range = skipPast(range, last[0], listing.reverse)
    }
  }

  async #readIndex(): Promise<StoredIndex> {
    const index = findIndex(await readCatalog(this.#context), this.#name)
    if (index?.ready) return index
    const why = index ? 'is still being filled: wait for ready()' : 'was dropped'
    throw new TablesError('INDEX_NOT_READY', `the index ${this.#name} ${why}`, {
      index: this.#name,
    })
  }

  /** Undefined if another tool has changed or deleted the row, and left its entry behind. */
  async #readRow(index: StoredIndex, entry: string, owner: string): Promise<Entry | undefined> {
    const { attempt, store } = this.#context
    const key = parseOwner(entry, owner)
    const stored = store.layout.space(index.table) + encodeKey(key)
    const text = await attempt.get(stored)
    const value = text === undefined ? undefined : parseJson(stored, text)
    return toStoredEntryKey(store.layout, index, key, value) === entry ? { key, value } : undefined
  }

  #locate(index: StoredIndex, after: Entry): string {
    const entry = toEntryKey(this.#context.store.layout, index, after?.key, after?.value)
    if (entry === undefined) throw new TypeError(`after must be a result of ${this.#name}.list`)
    return entry
  }
}
