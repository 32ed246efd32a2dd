/**
 * Database inspection API for the web console. It does not need the application's table
 * definitions.
 *
 * @internal
 * @packageDocumentation
 */
export { fetchContents, isDatabase } from './inspection/contents.ts'
export { changeJobs, ConflictError, writeRow } from './edits.ts'
export { fetchDeadIds, fetchJobs, fetchOldest, type FoundJob } from './inspection/jobs.ts'
export { Reader } from './inspection/reader.ts'
export { fetchRows, type StoredRow } from './inspection/rows.ts'
