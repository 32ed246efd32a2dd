/**
 * Lazily loads key-value pairs in command results, such as `prev_kv`, so that only the responding
 * member reads them.
 */
import type { MaybePromise, OperationResult, Pairs, PlannedPairs } from '@coracle/kv-state-machine'
import type { Call } from '../call/call.ts'

/**
 * Loads small result lists immediately. Large lists are loaded while the response is sent, and
 * their data is retained until then.
 */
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
      // Avoid UNAVAILABLE, which would make clients retry an applied write.
      const message = `the request was applied at revision ${result.revision}, but its pairs cannot be read`
      throw new Error(`${message}: ${String(cause)}`, { cause })
    },
  )
}

/** Returns the large list that {@link withPairs} did not load, if any. */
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

/**
 * Loads the lists and releases their storage right away. Waiting for the call to end could take
 * days, for example with Lock.
 */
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
