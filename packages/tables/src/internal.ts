/**
 * Exports for the other Coracle packages. They can change in any minor release.
 *
 * @packageDocumentation
 */
export { changeJobs, ConflictError, writeRow } from './edits.ts'
export { fetchContents, isDatabase } from './inspection/contents.ts'
export { fetchDeadIds, fetchJobs, fetchOldest, type FoundJob } from './inspection/jobs.ts'
export { Reader } from './inspection/reader.ts'
export { fetchRows, type StoredRow } from './inspection/rows.ts'
