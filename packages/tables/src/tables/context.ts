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
}

/** The catalog rarely changes, and every transaction that writes reads it. */
const parsed = new WeakMap<
  Store,
  { readonly text: string | undefined; readonly catalog: Catalog }
>()

/** As a read like any other, so that a commit fails if an index was added meanwhile. */
export async function readCatalog({ store, attempt }: Context): Promise<Catalog> {
  const text = await attempt.get(store.layout.catalog)
  const known = parsed.get(store)
  if (known !== undefined && known.text === text) return known.catalog
  const catalog = parseCatalog(store.layout.catalog, text)
  parsed.set(store, { text, catalog })
  return catalog
}

export function write(
  { attempt, mayWrite }: Context,
  key: string,
  value: string | undefined,
): void {
  if (!mayWrite)
    throw new TypeError('only the body of a transaction can write, and only until it returns')
  attempt.set(key, value)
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
