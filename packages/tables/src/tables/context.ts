/** What the tables and queues of one attempt share. */
import { TablesError } from '../base/errors.ts'
import type { Attempt } from '../commit/attempt.ts'
import type { Store } from '../commit/store.ts'
import { type Catalog, parseCatalog } from '../format/catalog.ts'
import { formatJson } from '../format/json.ts'

export interface Context {
  readonly store: Store
  readonly attempt: Attempt
  /** False in a query, and once the body has returned. */
  mayWrite: boolean
  /** Set by a write that was refused, whose error may never reach the body. */
  refusal?: TypeError
}

/** The catalog rarely changes, and every transaction that writes reads it. */
const parsed = new WeakMap<
  Store,
  { readonly text: string | undefined; readonly catalog: Catalog }
>()

/** As a read like any other, so that a commit fails if an index was added meanwhile. */
export async function readCatalog({ store, attempt }: Context): Promise<Catalog> {
  return recallCatalog(store, await attempt.get(store.layout.catalog))
}

/** Throws INCOMPATIBLE if the attempt has read from a later format. Every snapshot has the catalog. */
export function checkFormat({ store, attempt }: Context): void {
  recallCatalog(store, attempt.peek(store.layout.catalog))
}

function recallCatalog(store: Store, text: string | undefined): Catalog {
  const known = parsed.get(store)
  if (known !== undefined && known.text === text) return known.catalog
  const catalog = parseCatalog(store.layout.catalog, text)
  parsed.set(store, { text, catalog })
  return catalog
}

export function write(context: Context, key: string, value: string | undefined): void {
  if (context.mayWrite) return context.attempt.set(key, value)
  context.refusal ??= new TypeError(
    'only the body of a transaction can write, and only until it returns: await all that it starts',
  )
  throw context.refusal
}

/** The value as JSON that fits into a commit, and leaves `spareBytes` there. */
export function formatValue(store: Store, subject: string, value: unknown, spareBytes = 0): string {
  const text = formatJson(subject, value)
  const bytes = Buffer.byteLength(text)
  if (bytes + spareBytes <= store.maxRequestBytes) return text
  const spare = spareBytes === 0 ? '' : ` and needs ${spareBytes} more`
  const message = `${subject} has ${bytes} bytes${spare}, and maxRequestBytes is ${store.maxRequestBytes}`
  throw new TablesError('TOO_LARGE', message)
}
