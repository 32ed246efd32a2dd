/** Compact summaries of a key prefix at one revision, used for comparisons. */
import { crc32 } from 'node:zlib'
import type { EtcdClient, Pair, PageOptions } from '@coracle/etcd-client'
import { Violation } from '../report.ts'
import { isIntact } from './values.ts'

/** Prefix for keys with checksummed values. */
export const OBJECTS = 'object/'

/** Maps each key to a string with its value size, revision and checksum. */
export type Listing = Map<string, string>

/** Lists a prefix using pagination. */
export async function list(
  client: EtcdClient,
  prefix: string,
  options: PageOptions,
): Promise<Listing> {
  const listing: Listing = new Map()
  const pageSize = Math.random() < 0.5 ? 100 : 5_000
  for await (const { pairs } of client.pages({ prefix }, { pageSize, ...options }))
    for (const pair of pairs) listing.set(pair.keyText, summaryOf(pair))
  return listing
}

/** Summarises a key-value pair. Throws a `Violation` if the value is corrupt. */
export function summaryOf({
  keyText,
  value,
  modRevision,
}: Pick<Pair, 'keyText' | 'value' | 'modRevision'>): string {
  const summary = `${value.length} bytes of revision ${modRevision} with the checksum ${crc32(value)}`
  if (keyText.startsWith(OBJECTS) && !isIntact(keyText, value))
    throw new Violation('values are intact', `${keyText} has ${summary}`)
  return summary
}

/** Throws a `Violation` describing the first difference between the listings. */
export function expectEqual(rule: string, listings: Record<'expected' | 'found', Listing>): void {
  for (const key of new Set([...listings.expected.keys(), ...listings.found.keys()])) {
    const [expected = 'nothing', found = 'nothing'] = [
      listings.expected.get(key),
      listings.found.get(key),
    ]
    if (found !== expected) throw new Violation(rule, `${key} has ${found}, not ${expected}`)
  }
}
