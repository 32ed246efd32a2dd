/*
 * Verifies that a follower's writes enter the log at most once, and in call order. Models
 * node/proposals/batch-order.ts, node/proposals/batch-appender.ts and node/proposals/forwarding.ts in raft-core. It extends
 * repeated-batch.pml, which covers urgent batches, to several writes. Each
 * `#ifndef` encloses one rule, and check.sh verifies that disabling it allows a violation.
 *
 * Raft is assumed to be correct: there is a single log, and a new leader keeps a prefix of it. The
 * network loses, delays and reorders messages. A message that is never delivered is lost.
 */
#define WRITES 3
#define BATCHES 4
#define RETRANSMISSIONS 1
#define REPLIES 2
#define NOT_FINAL 255

/* A set of writes is a bit mask, in which earlier writes have lower bits. */
#define ALL ((1 << WRITES) - 1)
#define FIRST(set) ((set) & -(set))

/* The log is ordered, so it can be a set too. */
byte log

/* Leader state. */
byte term = 1, lastConsidered, lastAppended, lastComplete
bool leads = true

/* Follower state. A write that is in none of these sets and no pending batch was abandoned. */
byte queued = ALL, placed, lastId, sentTerm = 1, retransmissions

/* Batch IDs start at 1. `receipt` holds the writes that the leader appended. */
typedef Batch { byte writes, previous, inTerm, inFlight, receipt; bool isPending, isResent }
Batch batch[BATCHES + 1]

/* An ID of 0 marks an empty network slot. */
typedef Reply { byte id, accepted, lastAppended }
Reply reply[REPLIES]

inline findLatestPending() {
  latest = 0
  for (at : 1 .. BATCHES) { latest = (batch[at].isPending -> at : latest) }
  at = 0
}

inline clear(r) { r.id = 0; r.accepted = 0; r.lastAppended = 0 }

/* Clears the state that can have no further effect, to keep the search small. */
inline forget() {
  for (at : 1 .. BATCHES) {
    if
    :: !batch[at].isPending && batch[at].inFlight == 0 ->
      batch[at].writes = 0; batch[at].previous = 0; batch[at].inTerm = 0; batch[at].receipt = 0
    :: else
    fi
  }
  for (at : 0 .. REPLIES - 1) {
    if
    :: !batch[reply[at].id].isPending -> clear(reply[at])
    :: else
    fi
  }
  at = 0
}

inline take(which) { batch[which].isPending = false; batch[which].isResent = false }

inline append(b, r) {
  /* The leader accepts none of the writes, the first, or all. */
  if
  :: r.accepted = 0
  :: r.accepted = FIRST(b.writes)
  :: r.accepted = b.writes
  fi
  assert(r.accepted == 0 || FIRST(r.accepted) > log)
  log = log | r.accepted; b.receipt = r.accepted
  lastAppended = (r.accepted != 0 -> _pid + 1 : lastAppended)
  lastComplete = (r.accepted == b.writes -> _pid + 1 : lastComplete)
}

inline answer(b, r) {
  b.inFlight--; r.id = _pid + 1; r.lastAppended = NOT_FINAL
  isInOrder = leads && b.inTerm == term
#ifndef WITHOUT_INCREASING_IDS
  isInOrder = isInOrder && r.id > lastConsidered
#endif
#ifndef WITHOUT_PREDECESSOR
  isInOrder = isInOrder && b.previous <= lastAppended
#ifndef WITHOUT_COMPLETE_PREDECESSOR
  isInOrder = isInOrder && b.previous <= lastComplete
#endif
#endif
  if
  :: b.inTerm == term && leads && r.id > lastConsidered -> lastConsidered = r.id
  :: else
  fi
  if
  :: b.inTerm == term && b.receipt != 0 -> r.accepted = b.receipt
  /* The receipt may have been evicted, or lost in a restart. */
  :: b.receipt != 0 -> skip
  :: b.receipt == 0 && isInOrder -> append(b, r)
  :: b.receipt == 0 && !isInOrder -> skip
  fi
  isInOrder = false
  if
#ifndef WITHOUT_SILENCE_OF_FORMER_LEADERS
  :: !leads -> skip
#endif
  :: b.inTerm != term || r.id <= lastAppended -> skip
  :: else -> r.lastAppended = lastAppended
  fi
  forget()
}

inline handleReply(r) {
  if
  :: batch[r.id].isResent && r.accepted == 0 && r.lastAppended == NOT_FINAL -> skip
  :: else ->
    placed = placed | r.accepted
    queued = queued | (batch[r.id].writes & ~r.accepted)
    take(r.id)
    for (at : 1 .. BATCHES) {
      if
      :: batch[at].isPending && at > r.lastAppended -> queued = queued | batch[at].writes; take(at)
      :: else
      fi
    }
    at = 0
  fi
  clear(r); forget()
}

/* Transitions for the batch with ID `_pid + 1`. */
#define MINE batch[_pid + 1]
active [BATCHES] proctype forward() {
  byte at, latest
  bool isInOrder
end:
  do
  :: atomic { lastId == _pid && queued != 0 ->
       findLatestPending()
       if
#ifndef WITHOUT_WAIT_FOR_EARLIER_TERMS
       :: sentTerm != term && (latest != 0 || placed != 0) -> skip
#endif
       :: else ->
         /* The writes that are left in the queue have not been called yet, or do not fit. */
         if
         :: MINE.writes = FIRST(queued)
         :: MINE.writes = FIRST(queued) | FIRST(queued & ~FIRST(queued))
         fi
         queued = queued & ~MINE.writes; lastId++; sentTerm = term
         MINE.inTerm = term; MINE.inFlight = 1; MINE.isPending = true
         MINE.previous = (batch[latest].inTerm == term -> latest : 0)
       fi
       latest = 0 }
  :: atomic { MINE.isPending && MINE.inTerm == term && retransmissions < RETRANSMISSIONS ->
       retransmissions++; MINE.inFlight++; MINE.isResent = true }
  /* The batch times out. */
  :: atomic { MINE.isPending -> take(_pid + 1); forget() }
  :: atomic { MINE.inFlight > 0 && reply[0].id == 0 -> answer(MINE, reply[0]) }
  :: atomic { MINE.inFlight > 0 && reply[0].id != 0 && reply[1].id == 0 -> answer(MINE, reply[1]) }
  od
}

active [REPLIES] proctype deliver() {
  byte at
#define SLOT reply[_pid - BATCHES]
end:
  do
  :: atomic { SLOT.id != 0 -> handleReply(SLOT) }
  :: atomic { SLOT.id != 0 -> clear(SLOT) }
  od
}

active proctype cluster() {
  byte at
end:
  do
  /* The leader restarts, and loses leadership. */
  :: atomic { leads && term == 1 ->
       leads = false; lastConsidered = 0; lastAppended = 0; lastComplete = 0 }
  :: atomic { !leads && term == 1 ->
       term = 2; leads = true
       select (at : 0 .. WRITES); log = log & ((1 << at) - 1); at = 0 }
  /* The follower applies an entry of term 2, and requeues the writes of term 1 that were lost. */
  :: atomic { term == 2 ->
       for (at : 1 .. BATCHES) {
         if
         :: batch[at].isPending && batch[at].inTerm == 1 ->
           queued = queued | (batch[at].writes & ~log); take(at)
         :: else
         fi
       }
       forget()
       if :: sentTerm == 1 -> queued = queued | (placed & ~log); placed = 0 :: else fi }
  od
}
