import { NODE_ADVICE, type RejectionAdvice } from '@coracle/raft-core/internal'

/** An empty directory gets a new ID, so the operator never has to replace a member. */
export const REJECTION_ADVICE: RejectionAdvice = {
  ...NODE_ADVICE,
  copy:
    'Leave the original as it is. For a separate cluster, set another name and other founders, and restore ' +
    'a backup. To add the machine with the copy to the running cluster instead, move its directory aside',
  copyException: 'If it is not a copy, or now has its own name and founders',
  'lost-log':
    'If you still have the up-to-date directory, start from it. Otherwise, move the local directory aside ' +
    'to join as a new member. If the others have no quorum, recover the one with the most recent log',
}
