/** Reads index entries and their rows from an embedded member in one synchronous pass. */
import type { TextRange } from '@coracle/etcd-client/internal'
import type { Store } from '../commit/store.ts'
import type { Stored } from '../commit/stored.ts'
import { formatIndexName, type StoredIndex } from '../format/catalog.ts'
import { decodeKey, encodeKey, type Key, SEPARATOR } from '../format/keys.ts'
import { parseOwner } from './entries.ts'

/** A batch of index entries, each with its row's primary key and stored value. */
interface IndexBatch {
  readonly entries: readonly string[]
  readonly owners: readonly Key[]
  readonly stored: readonly Stored[]
}

/**
 * Reads a batch of index entries and their rows. Returns null if the embedded member cannot serve
 * the read, or if an index key is malformed.
 */
export function readIndexBatch(
  { directReader, layout }: Store,
  index: StoredIndex,
  range: TextRange,
  revision: number,
): IndexBatch | null {
  const space = layout.space(index.table)
  if (index.unique) {
    const found = directReader.scan(range, revision)
    if (found === null) return null
    const owners = found.map(({ key, value }) => parseOwner(key, value as string))
    const stored = directReader.get(
      owners.map((key) => space + encodeKey(key)),
      revision,
    )
    return stored && { entries: found.map(({ key }) => key), owners, stored }
  }
  // In a non-unique index, each entry's key ends with the row's primary key, so a keys-only scan is
  // enough.
  const entries = directReader.scanKeys(range, revision)
  if (entries === null) return null
  const start = layout.space(formatIndexName(index)).length
  const owners: Key[] = []
  const rowKeys: string[] = []
  for (const entry of entries) {
    let at = start
    for (let field = 0; field < index.on.length && at > 0; field++)
      at = entry.indexOf(SEPARATOR, at) + 1
    const encoded = entry.slice(at)
    const owner = at === 0 ? undefined : decodeKey(encoded)
    if (owner === undefined) return null
    owners.push(owner)
    rowKeys.push(space + encoded)
  }
  const stored = directReader.get(rowKeys, revision)
  return stored && { entries, owners, stored }
}
