/** Builds the writes that enqueue a new, failed or requeued job. */
import type { WriteBuffer } from '../commit/write-buffer.ts'
import type { Key } from '../format/keys.ts'
import type { QueueLayout, StoredJob } from './jobs.ts'

export type JobEntry = Omit<StoredJob, 'isSuspect'>

/**
 * Returns the writes that enqueue a job. For a job with a deduplication key, call
 * `prefetchDuplicate` first.
 */
export function listWrites(
  buffer: WriteBuffer,
  layout: QueueLayout,
  { key, text, job }: JobEntry,
): [key: string, value: string][] {
  const writes: [string, string][] = [[key, text]]
  if (job.group !== undefined) writes.push([layout.flag(job.group), ''])
  if (job.key === undefined) return writes
  const isFree = findDuplicate(buffer, layout, job.key) === null
  const pointer = isFree ? layout.dedupEntry(job.key) : layout.extraDedupEntry(job.key, job.id)
  return [...writes, [pointer, layout.toPointer(key)]]
}

/**
 * Loads the waiting job with this deduplication key, so that `findDuplicate` can look it up
 * synchronously.
 */
export async function prefetchDuplicate(
  buffer: WriteBuffer,
  layout: QueueLayout,
  key: Key,
): Promise<void> {
  const pointer = await buffer.get(layout.dedupEntry(key))
  if (pointer !== undefined) await buffer.get(layout.jobs + pointer)
}

/**
 * Returns the waiting job with this deduplication key, or null. The lookup is synchronous to avoid
 * a race between concurrent `add` calls in one transaction.
 */
export function findDuplicate(
  buffer: WriteBuffer,
  layout: QueueLayout,
  key: Key,
): Omit<JobEntry, 'job'> | null {
  const pointer = buffer.recall(layout.dedupEntry(key))
  const text = pointer === undefined ? undefined : buffer.recall(layout.jobs + pointer)
  return text === undefined ? null : { key: layout.jobs + pointer, text }
}
