/** Concurrency for a move. */
import { setTimeout } from 'node:timers/promises'
import pMap from 'p-map'
import { ClientError, Code } from '@coracle/etcd-client'
import { authOldRevision, noSpace } from '@coracle/etcd-protocol/errors'
import { MigrationError } from '../operator/error.ts'
import { hasCode } from './cluster.ts'

export type Task<Result> = (signal: AbortSignal) => Promise<Result>

/**
 * Runs `main` while the others run, and ends when all have ended. If another fails, that aborts `main` and is the
 * error, unless `main` still succeeds or tells the operator more.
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
    throw ended.aborted && !(error instanceof MigrationError) ? ended.reason : error
  } finally {
    end.abort()
    await Promise.all(running)
  }
}

const RETRY_MS = 500

/** Starts the task again after each failure of a cluster that may pass, and reports that failure. */
export function persistent<Result>(
  task: Task<Result>,
  report: (problem: string) => void,
): Task<Result> {
  return async (signal) => {
    for (;;) {
      try {
        return await task(signal)
      } catch (error) {
        if (signal.aborted || !(error instanceof ClientError) || isRefusal(error)) throw error
        report(error.message)
      }
      await sleep(RETRY_MS, signal)
    }
  }
}

function isRefusal(error: ClientError): boolean {
  if (error.message === authOldRevision.message) return false
  if (error.message === noSpace.message || error.message.includes('larger than max')) return true
  return hasCode(error, Code.INVALID_ARGUMENT, Code.PERMISSION_DENIED, Code.UNIMPLEMENTED)
}

export function sleep(ms: number, signal: AbortSignal): Promise<void> {
  return setTimeout(ms, undefined, { signal })
}

const AT_ONCE = 64

/** Works on up to 64 items at a time. Rejects with the first error. */
export async function inParallel<Item>(
  items: Iterable<Item>,
  work: (item: Item) => Promise<unknown>,
): Promise<void> {
  await pMap([...items], (item) => work(item), { concurrency: AT_ONCE })
}

export function* splitIntoChunks<Item>(
  items: readonly Item[],
  length: number,
): Generator<readonly Item[]> {
  for (let at = 0; at < items.length; at += length) yield items.slice(at, at + length)
}
