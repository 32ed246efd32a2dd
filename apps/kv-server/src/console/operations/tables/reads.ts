/** Console operations that read tables and queues. They work without a quorum. */
import type { Job, Key, Row } from '@coracle/console/api'
import type { Job as StoredJob } from '@coracle/tables'
import {
  fetchContents,
  fetchJobs,
  fetchOldest,
  fetchRows,
  type FoundJob,
  type StoredRow,
} from '@coracle/tables/internal'
import { formatKey, parseKey } from '../key-text.ts'
import type { Handlers } from '../operation.ts'
import { shorten, splitFields, toCells } from './cells.ts'
import { openReader } from './databases.ts'

export const TABLE_OPERATIONS: Handlers<'contents' | 'rows' | 'jobs'> = {
  contents: ({ database }, caller) => fetchContents(openReader(database, caller)),
  async rows({ database, after, ...query }, caller) {
    const reader = openReader(database, caller)
    const { rows, next, ...page } = await fetchRows(reader, { ...query, after: parseCursor(after) })
    return { ...page, rows: rows.map(toRow), next: next && formatKey(next) }
  },
  async jobs({ database, after, ...query }, caller) {
    const reader = openReader(database, caller)
    const { jobs, next } = await fetchJobs(reader, { ...query, after: parseCursor(after) })
    const oldest = await fetchOldest(reader, query.queue)
    return {
      jobs: jobs.map((job) => toJob(job, reader.date)),
      next: next && formatKey(next),
      revision: reader.revision,
      oldest: oldest && { ageMs: reader.date - oldest.dueAt, isExact: oldest.isExact },
    }
  },
}

export function parseCursor(after: Key | undefined): Uint8Array | undefined {
  return after === undefined ? undefined : parseKey(after)
}

function toRow({ stored, key, text, isJson, flaw }: StoredRow): Row {
  return {
    stored: formatKey(stored),
    key: key === undefined ? null : JSON.stringify(key),
    cells: isJson ? toCells(text) : [[null, shorten(text)]],
    flaw,
  }
}

/**
 * Converts a stored job for display. The job's age is computed on the server, because the browser's
 * clock is more likely to be skewed.
 */
function toJob({ stored, text, job }: FoundJob, now: number): Job {
  if (job === null)
    return { stored: formatKey(stored), id: null, payload: [[null, shorten(text)]], attempts: 0 }
  const { id, attempts, key, group, dueAt } = job
  return {
    stored: formatKey(stored),
    id,
    payload: toCells(splitFields(text).find(([field]) => field === 'payload')?.[1] ?? 'null'),
    attempts,
    key: JSON.stringify(key),
    group,
    due: dueAt === undefined ? undefined : { at: dueAt, ageMs: now - dueAt },
    failure: toFailure(job, now),
  }
}

/**
 * Extracts the last error from a job. Field types are validated, because another tool may have
 * written the job.
 */
function toFailure({ error, cause, failedAt }: StoredJob, now: number): Job['failure'] {
  if (typeof error !== 'string') return undefined
  const ageMs = typeof failedAt === 'number' ? now - failedAt : null
  return { error, cause: typeof cause === 'string' ? cause : '', ageMs }
}
