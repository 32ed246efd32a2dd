/**
 * Database inspection for the console. Works from stored data alone, without the application's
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
