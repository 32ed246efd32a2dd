/**
 * Verifies an index against its table, to detect writes by external tools.
 *
 * Each batch is checked at a single revision. Transactions update rows and indexes atomically, so
 * concurrent writes cause no false positives.
 */
import { notReady } from '../base/errors.ts'
import type { Found } from '../commit/attempt.ts'
import type { WriteBuffer } from '../commit/write-buffer.ts'
import { findIndex, type StoredIndex } from '../format/catalog.ts'
import { prefixRange, type Range, skipPast } from '../format/keys.ts'
import { listInsertions } from '../tables/indexing.ts'
import { applyIndexUpdates } from '../tables/index-updates.ts'
import { AdaptiveBatchSize } from '../tables/adaptive-batch-size.ts'
import { readCatalog } from '../tables/values.ts'
import type { IndexReport } from './definition.ts'
import { findOwners } from './owners.ts'
import type { BulkContext } from './bulk-context.ts'

const MAX_INVALID_ROWS = 100

type InvalidRow = NonNullable<IndexReport['invalid']>[number]

interface Findings {
  readonly mismatches: number
  readonly invalid: readonly InvalidRow[]
}

/** Returns the inconsistencies in a batch. */
type Inspect = (
  buffer: WriteBuffer,
  index: StoredIndex,
  found: readonly Found[],
) => Promise<Findings>

export class IndexCheck {
  readonly #bulk: BulkContext
  /** The qualified name, `table.index`. */
  readonly #name: string
  readonly #mayRepair: boolean

  constructor(bulk: BulkContext, name: string, { repair }: { readonly repair: boolean }) {
    this.#bulk = bulk
    this.#name = name
    this.#mayRepair = repair
  }

  async run(): Promise<IndexReport> {
    const table = this.#name.slice(0, this.#name.indexOf('.'))
    const { mismatches: stale } = await this.#scan(this.#name, this.#inspectEntries)
    const { mismatches: missing, invalid } = await this.#scan(table, this.#inspectRows)
    return { stale, missing, ...(invalid.length > 0 && { invalid }) }
  }

  readonly #inspectEntries: Inspect = async (buffer, index, entries) => {
    const owners = await findOwners(buffer, index, entries)
    const stale = entries.filter((_, at) => owners[at] === undefined)
    if (this.#mayRepair) for (const [entry] of stale) buffer.set(entry, undefined)
    return { mismatches: stale.length, invalid: [] }
  }

  readonly #inspectRows: Inspect = async (buffer, index, rows) => {
    const invalid: InvalidRow[] = []
    const updates = await listInsertions(buffer, index, rows, (key, reason) =>
      invalid.push({ key, reason }),
    )
    const owners = await buffer.getAll(updates.map(({ to }) => to as string))
    const missing = updates.filter(({ key }, at) => owners[at] !== JSON.stringify(key))
    if (this.#mayRepair) await applyIndexUpdates(buffer, index, missing)
    return { mismatches: missing.length + invalid.length, invalid }
  }

  /** Inspects all keys of the table or index with this name. */
  async #scan(name: string, inspect: Inspect): Promise<Findings> {
    const { store, transact } = this.#bulk
    const batchSize = new AdaptiveBatchSize(store)
    const total = { mismatches: 0, invalid: [] as InvalidRow[] }
    for (let rest: Range | null = prefixRange(store.layout.space(name)); rest !== null;) {
      const range: Range = rest
      const { mismatches, invalid, last } = await batchSize.step((begin) =>
        transact(async ({ buffer }) => {
          const limit = begin()
          const index = await this.#readIndex(buffer)
          const found = await buffer.scan(range, { limit, reverse: false })
          return { ...(await inspect(buffer, index, found)), last: found[limit - 1]?.[0] }
        }),
      )
      total.mismatches += mismatches
      total.invalid.push(...invalid.slice(0, MAX_INVALID_ROWS - total.invalid.length))
      rest = last === undefined ? null : skipPast(range, last, false)
    }
    return total
  }

  async #readIndex(buffer: WriteBuffer): Promise<StoredIndex> {
    const name = this.#name
    const index = findIndex(await readCatalog(buffer), name)
    if (index === undefined) throw new RangeError(`the database has no index ${name}`)
    if (index.ready) return index
    throw notReady(name)
  }
}
