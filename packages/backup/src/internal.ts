/**
 * Exports for the other Coracle packages. They can change in any minor release.
 *
 * @packageDocumentation
 */
export type { Platform } from './archive/platform.ts'
export { sleepOnSystemClock as sleepOrThrow } from './base/clock.ts'
export { readRange, spool } from './base/spool.ts'
export { alongside, inParallel, type Task } from './base/tasks.ts'
export type { Batch } from './follow/copy.ts'
export { Follower } from './follow/follower.ts'
export { fetchLeaseIds, fetchTtls, toGrants, without } from './follow/leases.ts'
export { CompactedError, countBytes, type Revision } from './follow/revisions.ts'
export { ANY_KEY, fetchRevision, nullIf } from './follow/source.ts'
export { fetchUsers } from './follow/users.ts'
export { findLeastRevision, toFirstContents } from './restore/first-contents.ts'
export { prepareBackup } from './run/start.ts'
