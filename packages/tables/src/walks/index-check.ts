/**
 * Verifies an index against its table, to detect writes by external tools.
 *
 * Each batch is checked at a single revision. Transactions update rows and indexes atomically, so
 * concurrent writes cause no false positives.
 */
import { notReady } from '../base/errors.ts'
import type { Found } from '../commit/attempt.ts'
import type { Draft } from '../commit/draft.ts'
import { findIndex, type StoredIndex } from '../format/catalog.ts'
import { prefixRange, type Range } from '../format/keys.ts'
import { listArrivals } from '../tables/indexing.ts'
import { skipPast } from '../tables/listing.ts'
import { applyMoves } from '../tables/moves.ts'
import { Stride } from '../tables/stride.ts'
import { readCatalog } from '../tables/values.ts'
import type { IndexReport } from './definition.ts'
import { findOwners } from './owners.ts'
import type { Walker } from './walker.ts'

/** Returns the number of inconsistencies in a batch. */
type Inspect = (draft: Draft, index: StoredIndex, found: readonly Found[]) => Promise<number>

export class IndexCheck {
  readonly #walker: Walker
  /** The qualified name, `table.index`. */
  readonly #name: string
  readonly #mayRepair: boolean

  constructor(walker: Walker, name: string, { repair }: { readonly repair: boolean }) {
    this.#walker = walker
    this.#name = name
    this.#mayRepair = repair
  }

  async run(): Promise<IndexReport> {
    const table = this.#name.slice(0, this.#name.indexOf('.'))
    const stale = await this.#walk(this.#name, this.#inspectEntries)
    return { stale, missing: await this.#walk(table, this.#inspectRows) }
  }

  readonly #inspectEntries: Inspect = async (draft, index, entries) => {
    const owners = await findOwners(draft, index, entries)
    const stale = entries.filter((_, at) => owners[at] === undefined)
    if (this.#mayRepair) for (const [entry] of stale) draft.set(entry, undefined)
    return stale.length
  }

  readonly #inspectRows: Inspect = async (draft, index, rows) => {
    const moves = await listArrivals(draft, index, rows)
    const owners = await draft.getAll(moves.map(({ to }) => to as string))
    const missing = moves.filter(({ key }, at) => owners[at] !== JSON.stringify(key))
    if (this.#mayRepair) await applyMoves(draft, index, missing)
    return missing.length
  }

  /** Inspects all keys of the table or index with this name. */
  async #walk(name: string, inspect: Inspect): Promise<number> {
    const { store, transact } = this.#walker
    const stride = new Stride(store)
    let total = 0
    for (let rest: Range | null = prefixRange(store.layout.space(name)); rest !== null;) {
      const range: Range = rest
      const { faults, last } = await stride.step((begin) =>
        transact(async ({ draft }) => {
          const limit = begin()
          const index = await this.#readIndex(draft)
          const found = await draft.scan(range, { limit, reverse: false })
          return { faults: await inspect(draft, index, found), last: found[limit - 1]?.[0] }
        }),
      )
      total += faults
      rest = last === undefined ? null : skipPast(range, last, false)
    }
    return total
  }

  async #readIndex(draft: Draft): Promise<StoredIndex> {
    const name = this.#name
    const index = findIndex(await readCatalog(draft), name)
    if (index === undefined) throw new RangeError(`the database has no index ${name}`)
    if (index.ready) return index
    throw notReady(name)
  }
}
