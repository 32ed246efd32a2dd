/** An index, as one attempt sees it. */
import { checkOptions } from '../base/checks.ts'
import type { Found, Writes } from '../commit/attempt.ts'
import type { Draft } from '../commit/draft.ts'
import type { StoredIndex } from '../format/catalog.ts'
import { parseJson } from '../format/json.ts'
import {
  contains,
  encodeKey,
  encodeParts,
  prefixRange,
  type Scalar,
  SEPARATOR,
  tupleRange,
} from '../format/keys.ts'
import type { Context } from './context.ts'
import type { Declarations } from './declarations.ts'
import type { Entry, ListOptions } from './definition.ts'
import { parseOwner, toEntryKey, toStoredEntryKey } from './entries.ts'
import { LIST_OPTIONS, planListing, skipPast } from './listing.ts'
import { dependOnEntries, listMoves, planEntries } from './moves.ts'
import { readCatalog } from './values.ts'

type Values = Scalar | readonly Scalar[]
type Options = ListOptions<Scalar, Entry>

/** The index with the rows that the transaction has written. */
interface View {
  readonly draft: Draft
  readonly index: StoredIndex
  readonly own: Writes
}

export class IndexHandle {
  readonly #context: Context
  readonly #declarations: Declarations
  /** As `table.index`. */
  readonly #name: string
  readonly #space: string

  constructor(context: Context, declarations: Declarations, name: string) {
    this.#context = context
    this.#declarations = declarations
    this.#name = name
    this.#space = context.store.layout.space(name)
  }

  get(values: Values): Promise<Entry | undefined> {
    return this.#context.read(async (draft) => {
      const parts = [values].flat()
      const view = await this.#open(draft)
      const { index, own } = view
      if (parts.length !== index.on.length)
        throw new TypeError(`${this.#name}.get needs one value for each of ${index.on.join(', ')}`)
      if (!index.unique) return (await this.#list(view, parts, { limit: 1 }))[0]
      const entry = this.#space + encodeParts(parts)
      dependOnEntries(draft, index, (other) => other === entry)
      const owner = own.has(entry) ? own.get(entry) : await draft.attempt.get(entry)
      return owner === undefined ? undefined : (await this.#readRows(view, [[entry, owner]]))[0]
    })
  }

  list(...args: [Values?, Options?]): Promise<Entry[]> {
    return this.#context.read(async (draft) => {
      // A value that is undefined by mistake must not list the rows of everybody.
      const [values, options = {}] = args.length === 0 ? [[]] : args
      checkOptions('the options of list', options, LIST_OPTIONS)
      const parts = [values].flat() as Scalar[]
      return await this.#list(await this.#open(draft), parts, options)
    })
  }

  async #list(view: View, parts: readonly Scalar[], options: Options): Promise<Entry[]> {
    const { draft, index, own } = view
    const start = this.#space + encodeParts(parts)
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
        cursor: (after) => this.#locate(view, after),
      },
    )
    dependOnEntries(draft, index, (entry) => contains(listing.range, entry))
    let rows: Entry[] = []
    for (let { range } = listing; ;) {
      const limit = listing.limit - rows.length
      const entries = await draft.attempt.scan(range, { ...listing, limit }, own)
      rows = rows.concat(await this.#readRows(view, entries))
      const last = entries[limit - 1]
      if (last === undefined || rows.length === listing.limit) return rows
      range = skipPast(range, last[0], listing.reverse)
    }
  }

  /** Two rows may share unique values until the transaction ends, as during a swap. The newcomer is second. */
  async #open(draft: Draft): Promise<View> {
    const index = this.#declarations.require(draft.attempt, await readCatalog(draft), this.#name)
    const moves = await listMoves(draft, index)
    if (moves.length === 0) return { draft, index, own: new Map() }
    const { writes, duplicates } = await planEntries(draft, index, moves)
    const own = new Map(writes)
    for (const { key, entry } of duplicates)
      own.set(toDuplicateKey(entry, key), JSON.stringify(key))
    return { draft, index, own }
  }

  /** Leaves out a row that another tool has changed or deleted without its entry. */
  async #readRows({ draft, index }: View, entries: readonly Found[]): Promise<Entry[]> {
    const { layout, pacer } = draft.store
    const space = layout.space(index.table)
    const owners = await pacer.map(entries, ([entry, owner]) => {
      const key = parseOwner(entry, owner)
      return { entry, key, stored: space + encodeKey(key) }
    })
    const texts = await draft.getAll(owners.map(({ stored }) => stored))
    const rows = await pacer.map(owners, ({ entry, key, stored }, at) => {
      const text = texts[at]
      const value = text === undefined ? undefined : parseJson(stored, text)
      const due = toStoredEntryKey(layout, index, key, value)
      const isCurrent = due !== undefined && (due === entry || toDuplicateKey(due, key) === entry)
      return isCurrent ? { key, value } : null
    })
    return rows.filter((row) => row !== null)
  }

  #locate({ draft, index, own }: View, after: Entry): string {
    const entry = toEntryKey(draft.store.layout, index, after?.key, after?.value)
    if (entry === undefined) throw new TypeError(`after must be a result of ${this.#name}.list`)
    if (own.size === 0) return entry
    const duplicate = toDuplicateKey(entry, after.key)
    return own.has(duplicate) ? duplicate : entry
  }
}

function toDuplicateKey(entry: string, key: Entry['key']): string {
  return entry + SEPARATOR + encodeKey(key)
}
