/** Retry and batching helpers for migrations. */
import { sleepOrThrow, type Task } from '@coracle/backup/internal'
import { ClientError, Code } from '@coracle/etcd-client'
import { hasCode } from '@coracle/etcd-client/internal'
import { authOldRevision, noSpace } from '@coracle/etcd-protocol/errors'

const RETRY_MS = 500

/** Wraps a task to report and retry transient cluster errors. */
export function withRetries<Result>(
  task: Task<Result>,
  report: (problem: string) => void,
): Task<Result> {
  return async (signal) => {
    for (;;) {
      try {
        return await task(signal)
      } catch (error) {
        if (signal.aborted || !(error instanceof ClientError) || needsOperator(error)) throw error
        report(error.message)
      }
      await sleepOrThrow(RETRY_MS, signal)
    }
  }
}

/** Whether the migration cannot continue without operator action. All other errors are retried. */
function needsOperator(error: ClientError): boolean {
  if (error.message === authOldRevision.message) return false
  if (error.message === noSpace.message || error.message.includes('larger than max')) return true
  return hasCode(error, Code.INVALID_ARGUMENT, Code.PERMISSION_DENIED, Code.UNIMPLEMENTED)
}

export function* splitIntoChunks<Item>(
  items: readonly Item[],
  length: number,
): Generator<readonly Item[]> {
  for (let at = 0; at < items.length; at += length) yield items.slice(at, at + length)
}
