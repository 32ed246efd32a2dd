/** Helpers for reading the catalog and for serialising values within the request size limit. */
import { CLOSED_CATALOG } from '@coracle/etcd-protocol/internal'
import { TablesError } from '../base/errors.ts'
import type { Attempt } from '../commit/attempt.ts'
import type { WriteBuffer } from '../commit/write-buffer.ts'
import type { Store } from '../commit/store.ts'
import { type Catalog, formatCatalog, parseCatalog } from '../format/catalog.ts'
import { formatJson } from '../format/json.ts'

const PUT_BACK_MS = 250

/** Caches the parsed catalog, which every call reads but which rarely changes. */
const parsed = new WeakMap<
  Store,
  { readonly text: string | undefined; readonly catalog: Catalog }
>()

/**
 * Reads the catalog and adds it to the read set, so that concurrent index creation causes a
 * conflict.
 */
export async function readCatalog(buffer: WriteBuffer): Promise<Catalog> {
  return recallCatalog(buffer.attempt, await buffer.get(buffer.store.layout.catalog))
}

/**
 * Adds a feature flag to the catalog as part of the transaction. Older releases that lack the
 * feature can then no longer use the database.
 */
export async function declareFeature(buffer: WriteBuffer, feature: string): Promise<void> {
  const catalog = await readCatalog(buffer)
  if (catalog.features.includes(feature)) return
  const features = [...catalog.features, feature]
  buffer.set(buffer.store.layout.catalog, formatCatalog({ ...catalog, features }))
}

/**
 * Returns the cached catalog, or null if the snapshot has not been read yet. Throws INCOMPATIBLE if
 * the storage format is newer than this release supports.
 */
export function peekCatalog(attempt: Attempt): Catalog | null {
  const { store, snapshot } = attempt
  return snapshot.revision === 0 ? null : recallCatalog(attempt, attempt.peek(store.layout.catalog))
}

/** Serialises a value. Throws TOO_LARGE if its size plus `spareBytes` exceeds the request limit. */
export function formatValue(store: Store, subject: string, value: unknown, spareBytes = 0): string {
  const text = formatJson(subject, value)
  const bytes = Buffer.byteLength(text)
  if (bytes + spareBytes <= store.maxRequestBytes) return text
  const spare = spareBytes === 0 ? '' : ` and needs ${spareBytes} more`
  const message = `${subject} has ${bytes} bytes${spare}, and maxRequestBytes is ${store.maxRequestBytes}`
  throw new TablesError('TOO_LARGE', message)
}

function recallCatalog(attempt: Attempt, text: string | undefined): Catalog {
  const { store } = attempt
  const known = parsed.get(store)
  if (known !== undefined && known.text === text) return known.catalog
  if (text === CLOSED_CATALOG) {
    const reason =
      'calls are waiting for an in-place restore (put-back); if it was interrupted, run it again'
    store.warn(reason)
    attempt.postpone(store.clock.sleep(PUT_BACK_MS, store.closed), new Error(reason))
  }
  const catalog = parseCatalog(store.layout.catalog, text)
  parsed.set(store, { text, catalog })
  return catalog
}
