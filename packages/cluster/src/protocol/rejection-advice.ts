import { NODE_ADVICE, type RejectionAdvice } from '@coracle/raft-core/internal'

/** An empty directory gets a new ID, so the operator never has to replace a member. */
export const REJECTION_ADVICE: RejectionAdvice = {
  ...NODE_ADVICE,
  copy:
    'Leave that member as it is, and move the local directory aside to join as a new member. ' +
    'For a separate cluster with the same state, restore a backup',
  'lost-log':
    'If its current directory still exists, use that directory. Otherwise, move the local directory ' +
    'aside to join as a new member',
}
