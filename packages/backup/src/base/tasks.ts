/** Concurrency helpers. */
import { once, setMaxListeners } from 'node:events'
import { ClientError } from '@coracle/etcd-client'
import { AbortScope } from '@coracle/raft-core/internal'
import pMap from 'p-map'

export type Task<Result> = (signal: AbortSignal) => Promise<Result>

/**
 * Runs `main` while other tasks run in the background. When `main` settles, aborts the background
 * tasks and waits for them to stop.
 *
 * If a background task fails, `main` is aborted and this function throws the task's error. However,
 * if `main` still returns a result or throws an unrelated error, the caller receives that instead.
 */
export async function alongside<Result>(
  others: readonly Task<never>[],
  signal: AbortSignal,
  main: Task<Result>,
): Promise<Result> {
  const end = new AbortScope(signal)
  const ended = end.signal
  setMaxListeners(0, ended)
  const running = others.map((task) => task(ended).catch((error: unknown) => end.abort(error)))
  try {
    return await main(ended)
  } catch (error) {
    const isAbortError = error instanceof ClientError || (error as Error).name === 'AbortError'
    throw ended.aborted && isAbortError ? ended.reason : error
  } finally {
    end.abort()
    await Promise.all(running)
  }
}

const CONCURRENCY = 64

/** Processes up to 64 items concurrently. Rejects with the first error. */
export async function inParallel<Item>(
  items: Iterable<Item>,
  work: (item: Item) => Promise<unknown>,
): Promise<void> {
  await pMap([...items], (item) => work(item), { concurrency: CONCURRENCY })
}

const BATCH_ITEMS = 1_000

export async function* inBatches<Item>(
  items: AsyncIterable<Item>,
): AsyncGenerator<readonly Item[]> {
  const batch: Item[] = []
  for await (const item of items) if (batch.push(item) === BATCH_ITEMS) yield batch.splice(0)
  if (batch.length > 0) yield batch
}

const AHEAD = 8

/** Yields results in order while prefetching the next few items. */
export async function* readAhead<Item, Result>(
  items: Iterable<Item>,
  read: (item: Item) => Promise<Result>,
): AsyncGenerator<Result> {
  const inFlight: Promise<Result>[] = []
  try {
    for (const item of items) {
      const result = read(item)
      // Avoid an unhandled rejection. The error is rethrown if the result is consumed.
      result.catch(() => {})
      if (inFlight.push(result) > AHEAD) yield await (inFlight.shift() as Promise<Result>)
    }
    for (const result of inFlight) yield await result
  } finally {
    await Promise.allSettled(inFlight)
  }
}

/** Waits for the first signal to abort. The optional second signal cancels the wait. */
export async function untilAborted(awaited: AbortSignal, signal?: AbortSignal): Promise<void> {
  if (!awaited.aborted) await once(awaited, 'abort', { signal })
}
