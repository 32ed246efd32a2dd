/** Runs user callbacks: creates their table handles and updates indexes for the rows they write. */
import { LockLostError } from '@coracle/coordination'
import type { Condition } from '@coracle/etcd-client'
import { checkType } from '@coracle/etcd-client/internal'
import { TablesError } from './base/errors.ts'
import { settleAll } from './base/waiting.ts'
import { isPlainObject, parseJson } from './format/json.ts'
import { encodeKey } from './format/keys.ts'
import type { Definitions } from './options.ts'
import { QueueHandle } from './queues/queue-handle.ts'
import { type Context, TableSet } from './tables/context.ts'
import type { Declarations } from './tables/declarations.ts'
import { evictDuplicates, rejectSentinels } from './tables/expiry.ts'
import { prefetchForIndexes } from './tables/index-prefetch.ts'
import { checkOwnRows, writeEntries } from './tables/index-updates.ts'
import type { Run } from './tables/nesting.ts'
import { checkRowGrowth } from './tables/row-growth.ts'
import { TableHandle } from './tables/table-handle.ts'
import { declareFeature, formatValue, peekCatalog, readCatalog } from './tables/values.ts'

export type Handles = Record<string, TableHandle | QueueHandle>
export type UserCallback = (tables: Handles) => unknown

export class CallbackRunner {
  readonly #definitions: readonly (readonly [string, Definitions[string]])[]
  readonly #declarations: Declarations

  constructor(tables: Definitions, declarations: Declarations) {
    this.#definitions = Object.entries(tables)
    this.#declarations = declarations
  }

  runQuery(context: Context, query: UserCallback): Promise<unknown> {
    return this.#runFunction(context, query)
  }

  async runTransaction(context: Context, body: UserCallback): Promise<unknown> {
    const result = await this.#runFunction(context, body)
    if (
      context.buffer.ownWrites.size === 0 ||
      (context.isNested && !context.shared.checksNestedUnique)
    )
      return result
    if (!context.isNested && !context.store.directReader.isOpen)
      await prefetchForIndexes(context.buffer, this.#declarations.list(context.shared.tables))
    for (const feature of context.shared.features) await declareFeature(context.buffer, feature)
    await this.#updateIndexes(context)
    // Check once more for operations that the callback forgot to await. They may have started while
    // the indexes were being updated.
    await context.drain()
    return result
  }

  async #runFunction(context: Context, body: UserCallback): Promise<unknown> {
    try {
      const result = await context.run(() => body(this.#createHandles(context)))
      await context.drain()
      return result
    } finally {
      this.#checkCatalog(context)
    }
  }

  /**
   * Updates the indexes for the rows that the transaction wrote. For a nested transaction, only
   * unique constraints are checked, because the top-level transaction writes the index entries.
   */
  async #updateIndexes({ buffer, shared: { tables }, isNested }: Context): Promise<void> {
    const catalog = await readCatalog(buffer)
    const indexes = catalog.indexes.filter(({ table }) => tables.has(table))
    this.#declarations.checkUse(catalog, tables)
    if (this.#declarations.maybePostponePuts(buffer, catalog) || indexes.length === 0) return
    const unique = indexes.filter((index) => index.unique)
    for (const index of unique) await evictDuplicates(buffer, catalog, index)
    if (isNested) await settleAll(unique.map((index) => checkOwnRows(buffer, index)))
    else {
      await writeEntries(buffer, indexes)
      await checkRowGrowth(buffer, indexes)
      for (const index of indexes) rejectSentinels(buffer, index)
    }
  }

  /** Throws if the stored format or an index definition is incompatible with this process. */
  #checkCatalog({ buffer, shared }: Context): void {
    const catalog = peekCatalog(buffer.attempt)
    if (catalog !== null) this.#declarations.checkUse(catalog, shared.tables)
  }

  #createHandles(context: Context): Handles {
    const handles: Handles = new TableSet<Handles[string]>(context)
    for (const [name, definition] of this.#definitions)
      handles[name] =
        definition.kind === 'table'
          ? new TableHandle(context, this.#declarations, name, definition)
          : new QueueHandle(context, name, definition)
    return handles
  }
}

/**
 * Makes a transaction idempotent. Its result is stored under the idempotency key, and later calls
 * with that key return the stored result. Concurrent calls conflict on the key, so only one
 * commits.
 */
export function idempotent(idempotencyKey: string, run: Run): Run {
  checkType('idempotencyKey', idempotencyKey, 'string')
  if (idempotencyKey === '') throw new RangeError('idempotencyKey must not be empty')
  const name = encodeKey(idempotencyKey)
  return async (context) => {
    const { buffer, store } = context
    const key = store.layout.results + name
    const known = await buffer.get(key)
    if (known !== undefined) return parseResult(key, known)
    const result = await run(context)
    buffer.set(key, formatValue(store, 'transaction', { result }))
    return result
  }
}

/**
 * Makes a transaction conditional on holding a lock (fencing). The lock's key is added to the read
 * set, so the commit fails if the lock is lost.
 */
export function fenced(held: Condition, run: Run): Run {
  const { key, createRevision, is = '=' } = { createRevision: 0, ...held }
  if (typeof key !== 'string' || is !== '=' || !(createRevision > 0))
    throw new TypeError('held must be the held condition of a lock or leadership grant')
  return async (context) => {
    const { attempt } = context.buffer
    if ((await attempt.getCreation(key)) === createRevision) return await run(context)
    // Reject a lock that was acquired after the outer transaction began. Such a lock would be
    // released before the commit, so it would not protect the writes.
    if (context.isNested && createRevision > attempt.snapshot.revision)
      throw new TypeError(
        `${key} was acquired after the outer transaction began, so the nested transaction did not run: ` +
          'hold the lock around the outer transaction, or pass { nested: false } to commit independently',
      )
    throw new LockLostError(`${key} is no longer held, so nothing was written`)
  }
}

function parseResult(key: string, text: string): unknown {
  const stored = parseJson(key, text)
  if (isPlainObject(stored)) return stored['result']
  throw new TablesError(
    'UNREADABLE',
    `the value of the key ${key} is not the result of a transaction`,
  )
}
