/** The values of one database: its catalog, and what fits into its commits. */
import { CLOSED_CATALOG } from '@coracle/etcd-protocol'
import { TablesError } from '../base/errors.ts'
import type { Attempt } from '../commit/attempt.ts'
import type { Draft } from '../commit/draft.ts'
import type { Store } from '../commit/store.ts'
import { type Catalog, formatCatalog, parseCatalog } from '../format/catalog.ts'
import { formatJson } from '../format/json.ts'

const PUT_BACK_MS = 250

/** The catalog rarely changes, and every call looks at it. */
const parsed = new WeakMap<
  Store,
  { readonly text: string | undefined; readonly catalog: Catalog }
>()

/** As a read like any other, so that a commit fails if an index was added meanwhile. */
export async function readCatalog(draft: Draft): Promise<Catalog> {
  return recallCatalog(draft.attempt, await draft.get(draft.store.layout.catalog))
}

/** Enters a feature into the catalog with the writes of the draft. That shuts out code which cannot maintain it. */
export async function declareFeature(draft: Draft, feature: string): Promise<void> {
  const catalog = await readCatalog(draft)
  if (catalog.features.includes(feature)) return
  const features = [...catalog.features, feature]
  draft.set(draft.store.layout.catalog, formatCatalog({ ...catalog, features }))
}

/**
 * The catalog that came with the snapshot; null if the attempt has read nothing. Throws INCOMPATIBLE if it
 * has read from a later format.
 */
export function peekCatalog(attempt: Attempt): Catalog | null {
  const { store, snapshot } = attempt
  return snapshot.revision === 0 ? null : recallCatalog(attempt, attempt.peek(store.layout.catalog))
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

function recallCatalog(attempt: Attempt, text: string | undefined): Catalog {
  const { store } = attempt
  const known = parsed.get(store)
  if (known !== undefined && known.text === text) return known.catalog
  if (text === CLOSED_CATALOG) {
    const reason = 'calls wait for a put-back from a backup; if that has stopped, repeat it'
    store.warn(reason)
    attempt.postpone(store.clock.sleep(PUT_BACK_MS, store.closed), new Error(reason))
  }
  const catalog = parseCatalog(store.layout.catalog, text)
  parsed.set(store, { text, catalog })
  return catalog
}
