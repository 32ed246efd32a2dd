/**
 * Lease expiry, automatic compaction, the quota and the rules against reused revisions, which the
 * servers share with `startKvStore`.
 *
 * @internal
 * @packageDocumentation
 */
export { autoCompactor } from './maintenance/auto-compaction.ts'
export { COMPACTION_NOTE_ID } from './cluster/record-codec.ts'
export {
  checkAutoCompaction,
  warnUnknownCompactionOptions,
} from './maintenance/compaction-policy.ts'
export {
  leaseDeadlines,
  type LeaseDeadlines,
  type TimedLease,
} from './maintenance/lease-deadlines.ts'
export { leaseExpiry, MAX_LEASE_TTL, MAX_LEASES, minLeaseTtl } from './maintenance/lease-expiry.ts'
export { exceedsQuota, LEASE_COST_BYTES, putCost } from './maintenance/quota.ts'
export { encodeCheckedTerm } from './recovery/checked-term.ts'
export { raiseRevision } from './recovery/raise-revision.ts'
export { guardRevisions } from './recovery/revision-guard.ts'
