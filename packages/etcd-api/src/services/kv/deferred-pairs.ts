/**
 * Loads the key-value pairs that a write returns, such as `prev_kv`. Every member applies the
 * write, but only the member that serves the client needs to read these values.
 */
import type { MaybePromise, OperationResult, Pairs, PlannedPairs } from '@coracle/kv-state-machine'
import type { Call } from '../call/call.ts'

/**
 * Loads the key-value pairs of a command result. Small lists are loaded immediately. Large lists
 * are streamed with the response, so their files are pinned until the call ends.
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
      // Throw a plain error rather than UNAVAILABLE. The write has already been applied, so the
      // client must not retry it.
      const message = `the request was applied at revision ${result.revision}, but its results could not be read`
      throw new Error(`${message}: ${String(cause)}`, { cause })
    },
  )
}

/**
 * Returns a result's key-value pairs if there are too many to load at once. Otherwise returns
 * undefined.
 */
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
 * Loads the lists, pinning their files only during the read. Pinning them until the call ends would
 * be wasteful, because a Lock call can wait for days.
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
