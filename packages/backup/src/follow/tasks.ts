/** Work that runs side by side. */
import { ClientError } from '@coracle/etcd-client'
import pMap from 'p-map'

export type Task<Result> = (signal: AbortSignal) => Promise<Result>

/**
 * Runs `main` while the others run, and ends when all have ended. If another fails, that aborts `main` and is the
 * error, unless `main` still succeeds or fails for a reason of its own.
 */
export async function alongside<Result>(
  others: readonly Task<never>[],
  signal: AbortSignal,
  main: Task<Result>,
): Promise<Result> {
  const end = new AbortController()
  const ended = AbortSignal.any([signal, end.signal])
  const running = others.map((task) => task(ended).catch((error: unknown) => end.abort(error)))
  try {
    return await main(ended)
  } catch (error) {
    const isEcho = error instanceof ClientError || (error as Error).name === 'AbortError'
    throw ended.aborted && isEcho ? ended.reason : error
  } finally {
    end.abort()
    await Promise.all(running)
  }
}

const AT_ONCE = 64

/** Works on up to 64 items at a time. Rejects with the first error. */
export async function inParallel<Item>(
  items: Iterable<Item>,
  work: (item: Item) => Promise<unknown>,
): Promise<void> {
  await pMap([...items], (item) => work(item), { concurrency: AT_ONCE })
}
