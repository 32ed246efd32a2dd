/** What a prefix holds at one revision, small enough to keep and to compare. */
import { crc32 } from 'node:zlib'
import type { EtcdClient, Pair, PageOptions } from '@coracle/etcd-client'
import { Violation } from '../report.ts'
import { isIntact } from './values.ts'

/** The prefix of all keys whose values check themselves. */
export const OBJECTS = 'object/'

/** The summary of each key. */
export type Listing = Map<string, string>

/** Lists page by page. */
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

/** Throws a Violation for a damaged value. */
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

/** Throws a Violation of the rule that names the first difference. */
export function expectEqual(rule: string, listings: Record<'expected' | 'found', Listing>): void {
  for (const key of new Set([...listings.expected.keys(), ...listings.found.keys()])) {
    const [expected = 'nothing', found = 'nothing'] = [
      listings.expected.get(key),
      listings.found.get(key),
    ]
    if (found !== expected) throw new Violation(rule, `${key} has ${found}, not ${expected}`)
  }
}
