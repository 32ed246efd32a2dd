/** Discovers `@coracle/tables` databases by scanning the keyspace, because there is no registry. */
import type { Key, RequestOf, ResponseOf } from '@coracle/console/api'
import { TablesLayout } from '@coracle/etcd-protocol/internal'
import { isDatabase, Reader } from '@coracle/tables/internal'
import { children } from '../children.ts'
import { toFailure } from '../failure.ts'
import { parseKey } from '../key-text.ts'
import type { Caller } from '../operation.ts'

const MAX_DEPTH = 8
const MAX_PREFIXES = 300
const SEARCH_MS = 3_000

/**
 * Finds the databases under a prefix. The search is breadth-first, so that one large subtree cannot
 * use up the time limit.
 */
export async function databases(
  request: RequestOf<'databases'>,
  caller: Caller,
): Promise<ResponseOf<'databases'>> {
  const deadline = performance.now() + SEARCH_MS
  const candidates = new Set([request.prefix])
  const prefixes: Key[] = []
  let [searched, isComplete] = [0, true]
  for (const prefix of candidates) {
    if (searched++ === MAX_PREFIXES || performance.now() > deadline)
      return { prefixes, isComplete: false }
    if (prefix.endsWith('/') && (await isDatabase(openReader(prefix, caller))))
      prefixes.push(prefix)
    else {
      const level = await children({ prefix, from: prefix }, caller)
      for (const { key, count } of level.children) if (count !== null) candidates.add(key)
      isComplete &&= level.next === null
    }
  }
  return { prefixes, isComplete }
}

export async function enclosingDatabase(
  { key }: RequestOf<'enclosingDatabase'>,
  caller: Caller,
): Promise<Key | null> {
  for (const prefix of TablesLayout.listPrefixes(key).slice(0, MAX_DEPTH)) {
    if (await isDatabase(openReader(prefix, caller)).catch(falseIfDenied)) return prefix
  }
  return null
}

export function openReader(database: Key, { etcd, options }: Caller): Reader {
  return new Reader(etcd, parseKey(database).toString(), options)
}

/**
 * Treats "permission denied" as false, because a user may have access to a database but not to its
 * parent prefixes.
 */
function falseIfDenied(error: unknown): false {
  if (toFailure(error).reason !== 'denied') throw error
  return false
}
