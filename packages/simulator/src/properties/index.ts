import type { Property } from '../observers/observer.ts'
import { boundedStaleness } from './bounded-staleness.ts'
import { commitNeedsQuorum } from './commit-needs-quorum.ts'
import { electionNeedsQuorum } from './election-needs-quorum.ts'
import { electionSafety } from './election-safety.ts'
import { leaderCompleteness } from './leader-completeness.ts'
import { linearizableHistory } from './linearizable-history.ts'
import { logMatching } from './log-matching.ts'
import { membershipChangeOutcome } from './membership-change-outcome.ts'
import { monotonicState } from './monotonic-state.ts'
import { noLostWrite } from './no-lost-write.ts'
import { noStaleRead } from './no-stale-read.ts'
import { oneMembershipHistory } from './one-membership-history.ts'
import { persistBeforeApply } from './persist-before-apply.ts'
import { persistBeforeSend } from './persist-before-send.ts'
import { proposalOrder } from './proposal-order.ts'
import { proposalOutcome } from './proposal-outcome.ts'
import { requestsComplete } from './requests-complete.ts'
import { stateMachineSafety } from './state-machine-safety.ts'
import { transferOutcome } from './transfer-outcome.ts'

/** The invariants that every simulation checks. */
export const PROPERTIES: readonly Property[] = [
  electionSafety,
  electionNeedsQuorum,
  logMatching,
  leaderCompleteness,
  stateMachineSafety,
  persistBeforeSend,
  commitNeedsQuorum,
  persistBeforeApply,
  oneMembershipHistory,
  membershipChangeOutcome,
  noLostWrite,
  proposalOutcome,
  proposalOrder,
  noStaleRead,
  boundedStaleness,
  linearizableHistory,
  monotonicState,
  transferOutcome,
  requestsComplete,
]
