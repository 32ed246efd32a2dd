/*
 * Verifies that a recovered member never starts after it has seen that the members that it removed
 * have a majority or a newer log, unless that data was wiped or an operator has confirmed. Models
 * protocol/rejoin*.ts, member/rejoin-check.ts and `disputeRecovery` in cluster. Each `#ifndef` encloses
 * one rule, and check.sh verifies that disabling it lets the member start.
 *
 * The old cluster has five voters: the recovered member and four peers. Any probe can fail. A set of
 * peers is a bit mask. The model omits requests from the peers, which can only delay the start.
 */
#define PEERS 4
#define SIZE(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1) + ((set) >> 3 & 1))
#define IS_MAJORITY(set) (2 * SIZE(set) > PEERS + 1)

/* The peers that still have their data, and those among them whose log is newer than the recovery. */
byte intact = 15, ahead
/* The recovered member's conflicts: the latest response of each peer. */
byte knownIntact, knownAhead
/* The durable record, and its value when the process started. */
bool isDisputed, wasDisputedAtStart
/* The evidence that the member has reported since the last recovery. */
byte seenMajority, seenAhead

init {
  byte responders, writers
  bool isConflict
end:
  do
  :: atomic { select (writers : 1 .. 15)
       if :: (writers & intact) == writers && IS_MAJORITY(writers) -> ahead = ahead | writers :: else fi
       writers = 0 }
  :: atomic { select (writers : 0 .. PEERS - 1)
       intact = intact & ~(1 << writers); ahead = ahead & intact; writers = 0 }
  /* The member restarts, possibly after the operator has run the recovery again. */
  :: d_step { knownIntact = 0; knownAhead = 0; wasDisputedAtStart = isDisputed }
  :: d_step { knownIntact = 0; knownAhead = 0; isDisputed = false; wasDisputedAtStart = false
       seenMajority = 0; seenAhead = 0 }
  /* A round of probes, and the decision. */
  :: atomic { select (responders : 0 .. 15)
#ifdef WITHOUT_REMEMBERED_RESPONSES
       knownIntact = 0; knownAhead = 0
#endif
       knownIntact = (knownIntact & ~responders) | (intact & responders)
       knownAhead = (knownAhead & ~responders) | (ahead & responders)
       seenAhead = seenAhead | (ahead & responders)
       if :: IS_MAJORITY(intact & responders) -> seenMajority = intact & responders :: else fi
#ifndef WITHOUT_MAJORITY_CHECK
       isConflict = IS_MAJORITY(knownIntact)
#endif
#ifndef WITHOUT_LOG_CHECK
       isConflict = isConflict || knownAhead != 0
#endif
#ifndef WITHOUT_DURABLE_RECORD
       isDisputed = isDisputed || isConflict
#endif
       assert(isConflict || wasDisputedAtStart ||
         (!IS_MAJORITY(seenMajority & intact) && (seenAhead & ahead) == 0))
       responders = 0; isConflict = false }
  od
}
