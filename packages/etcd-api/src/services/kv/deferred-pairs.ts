/** The pairs that a command returns, such as `prev_kv`: only the member that answers reads them. */
import type { MaybePromise, OperationResult, Pairs, PlannedPairs } from '@coracle/kv-state-machine'
import type { Call } from '../call/call.ts'

/** Fetches the short lists of a result. Long ones stay pinned, and are fetched while they are sent. */
export function withPairs<Result extends OperationResult>(
  result: Result,
  call: Pick<Call, 'onceOver'>,
): MaybePromise<Result> {
  const lists = collectDeferred(result)
  if (lists.length === 0) return result
  const long = lists.filter(({ isShort }) => !isShort)
  if (long.length > 0) call.onceOver(pinAll(long))
  return fetchAll(lists.filter(({ isShort }) => isShort)).then(
    () => result,
    (cause: unknown) => {
      // Not Unavailable, after which clients repeat a call.
      const message = `the request was applied at revision ${result.revision}, but its pairs cannot be read`
      throw new Error(`${message}: ${String(cause)}`, { cause })
    },
  )
}

/** The pairs of a result that {@link withPairs} has left on disk. */
export function findLongPairs({
  deferred,
}: {
  readonly deferred?: PlannedPairs
}): Pairs | undefined {
  return deferred?.isShort === false ? deferred : undefined
}

function collectDeferred(result: OperationResult, lists: PlannedPairs[] = []): PlannedPairs[] {
  if (result.type === 'txn') for (const each of result.results) collectDeferred(each, lists)
  else if (result.deferred !== undefined) lists.push(result.deferred)
  return lists
}

/** Their pins end here, because the call may last for days, as that of a lock does. */
async function fetchAll(lists: readonly PlannedPairs[]): Promise<void> {
  const unpin = pinAll(lists)
  try {
    for (const pairs of lists) await pairs.fetchAll()
  } finally {
    unpin()
  }
}

function pinAll(lists: readonly PlannedPairs[]): () => void {
  const unpins = lists.map((pairs) => pairs.pin())
  return () => {
    for (const unpin of unpins) unpin()
  }
}
