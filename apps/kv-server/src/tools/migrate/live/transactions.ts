/** Converts revisions to etcd transactions, with guard conditions that enforce ordering. */
import type { Revision } from '@coracle/backup/internal'
import type { Init } from '@coracle/etcd-protocol'
import {
  type Compare,
  Compare_CompareResult as Result,
  Compare_CompareTarget as Target,
  type Event,
  Event_EventType,
  type RequestOp,
  type TxnRequest,
} from '@coracle/etcd-protocol/wire'
import { splitIntoChunks } from './tasks.ts'

/**
 * etcd's default --max-txn-ops. A nested transaction shares this limit with its enclosing
 * transactions.
 */
export const MAX_OPERATIONS = 128
const OPERATIONS_PER_LEVEL = 16

/**
 * Converts revisions to transactions that can be sent concurrently. Each transaction checks that
 * the previous one was applied, so a reordered request fails instead of being applied out of order.
 * All earlier revisions must already be applied.
 *
 * Stops at the first revision that cannot be pipelined, such as one with more than
 * {@link MAX_OPERATIONS} events.
 */
export function buildChain(revisions: readonly Revision[]): readonly Init<TxnRequest>[] {
  const chain: Init<TxnRequest>[] = []
  const touched = new Set<string>()
  let afterPrevious: readonly Init<Compare>[] | null = []
  for (const revision of revisions) {
    if (afterPrevious === null || revision.events.length > MAX_OPERATIONS) break
    chain.push({
      compare: [...afterPrevious, ...proveNotApplied(revision)],
      success: revision.events.map(toOperation),
    })
    afterPrevious = proveApplied(revision, touched)
    for (const event of revision.events) touched.add(toKeyString(event))
  }
  return chain
}

/**
 * Builds a transaction for a large revision, nesting the operations to stay within `--max-txn-ops`.
 * The transaction has no ordering guard, so it must not be pipelined.
 */
export function buildTransaction(
  revision: Revision,
  operations: readonly Init<RequestOp>[],
): Init<TxnRequest> {
  let success = operations
  while (success.length > OPERATIONS_PER_LEVEL)
    success = Array.from(splitIntoChunks(success, OPERATIONS_PER_LEVEL), (some) => ({
      request_txn: { success: some },
    }))
  return { compare: proveNotApplied(revision), success }
}

export function toOperation(event: Event): Init<RequestOp> {
  const key = getKey(event)
  if (isDeletion(event)) return { request_delete_range: { key } }
  const { value, lease } = event.kv ?? {}
  return { request_put: { key, value, lease } }
}

export function isDeletion({ type }: Event): boolean {
  return type === Event_EventType.DELETE
}

export function getKey({ kv }: Event): Uint8Array {
  return kv?.key ?? new Uint8Array(0)
}

/**
 * Builds a transaction condition that succeeds only if the revision was applied. Returns null if no
 * such condition exists.
 *
 * A put is verified by the key's mod revision, and a delete by the key's absence. Absence is
 * inconclusive for keys with in-flight writes (`touched`), because they may not have been created
 * yet.
 */
function proveApplied(
  { number, events }: Revision,
  touched: ReadonlySet<string>,
): readonly Init<Compare>[] | null {
  const put = events.findLast((event) => !isDeletion(event))
  const witness = put ?? events.find((event) => !touched.has(toKeyString(event)))
  if (witness === undefined) return null
  return [compareModRevision(witness, Result.EQUAL, put === undefined ? 0 : number)]
}

/**
 * Builds transaction conditions that fail if the revision was already applied. They make the
 * transaction idempotent, in case a duplicate request arrives late.
 */
function proveNotApplied({ number, events }: Revision): readonly Init<Compare>[] {
  const first = events[0] as Event
  const isOlder = compareModRevision(first, Result.LESS, number)
  return isDeletion(first) ? [isOlder, compareModRevision(first, Result.GREATER, 0)] : [isOlder]
}

/** Builds a comparison on a key's mod revision, which is 0 if the key does not exist. */
function compareModRevision(
  event: Event,
  result: Compare['result'],
  revision: number,
): Init<Compare> {
  return { key: getKey(event), target: Target.MOD, result, mod_revision: revision }
}

function toKeyString(event: Event): string {
  return Buffer.from(getKey(event)).toString('latin1')
}
