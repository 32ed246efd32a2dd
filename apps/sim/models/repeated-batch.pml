/*
 * Verifies that a write is applied at most once when a follower retransmits a batch. Models
 * node/proposals/retransmission.ts and its users in raft-core. Each `#ifndef` encloses one rule, and
 * check.sh verifies that disabling it allows a duplicate write. batch-order.pml adds the rules for
 * batches that are not urgent.
 *
 * Raft is assumed to be correct: there is a single log, and a new leader retains all committed
 * entries. The network loses, delays and reorders messages.
 */
#define TERMS 2
#define BATCHES 2
#define COPIES 3
#define ENTRIES 3
#define IN_FLIGHT 3

/* The batch ID of each entry, starting at index 1. Unrelated entries have ID 0. */
byte origin[ENTRIES + 1]
byte lastIndex, commitIndex

/* Leader state. */
byte term = 1, completeFrom = 1, lastRepeatIndex
bool leads = true

/* Follower state. `copies` is 0 while the write is queued. */
byte id, copies, sentTerm, after
bool isPlaced

/* A batch ID of 0 marks an empty network slot. */
typedef Message { bool isReply, isAccepted, isRepeat; byte batch, inTerm, above }
Message net[IN_FLIGHT]

inline clear(m) {
  m.batch = 0; m.inTerm = 0; m.above = 0; m.isReply = false; m.isAccepted = false; m.isRepeat = false
}

inline send(m) {
  copies++; m.batch = id; m.inTerm = sentTerm; m.above = after; m.isRepeat = copies > 1
}

/* Counts the entries from batch `wanted` (0 for any batch), starting at index `first`. */
inline count(first, wanted) {
  found = 0
  for (at : first .. lastIndex) {
    found = found + (origin[at] != 0 && (wanted == 0 || origin[at] == wanted))
  }
  at = 0
}

inline answer(m) {
  mayBeInLog = m.isRepeat
#ifndef WITHOUT_CHECK_OF_LATE_FIRST_COPY
  mayBeInLog = mayBeInLog || lastRepeatIndex > m.above
#endif
  count(completeFrom, m.batch)
  if
  :: m.inTerm != term -> skip
#ifndef WITHOUT_ANSWER_FROM_RECEIPT
  :: m.inTerm == term && mayBeInLog && found > 0 -> m.isAccepted = true
#endif
#ifndef WITHOUT_REFUSAL_IN_DOUBT
  :: m.inTerm == term && mayBeInLog && found == 0 && completeFrom > m.above + 1 -> skip
#endif
  :: else ->
    if
    :: leads && lastIndex < ENTRIES ->
      lastIndex++; origin[lastIndex] = m.batch; m.isAccepted = true
      lastRepeatIndex = (m.isRepeat -> lastIndex : lastRepeatIndex)
    :: skip /* A leader may reject a batch at any time, since its log may be full. */
    fi
  fi
  m.isReply = true; m.isRepeat = false; m.inTerm = 0; m.above = 0; mayBeInLog = false
}

inline handleReply(m) {
  if
  :: m.batch == id && copies > 0 && m.isAccepted -> isPlaced = true
  :: m.batch == id && !m.isAccepted && !isPlaced ->
    if
#ifndef WITHOUT_DISTRUST_OF_REFUSALS
    :: copies > 1 -> skip
#endif
    :: else -> copies = 0
    fi
  :: else
  fi
  clear(m)
}

/* Transitions for one network slot. */
active [IN_FLIGHT] proctype place() {
  byte at, found
  bool mayBeInLog
end:
  do
  :: atomic { net[_pid].batch == 0 && copies == 0 && id < BATCHES ->
       /* The follower may not have learned of the latest commits. */
       id++; sentTerm = term; select (after : 0 .. commitIndex); send(net[_pid]) }
  :: atomic { net[_pid].batch == 0 && copies > 0 && copies < COPIES && !isPlaced ->
       send(net[_pid]) }
  :: atomic { net[_pid].batch != 0 -> clear(net[_pid]) }
  :: atomic { net[_pid].batch != 0 && net[_pid].isReply -> handleReply(net[_pid]) }
  :: atomic { net[_pid].batch != 0 && !net[_pid].isReply ->
       answer(net[_pid]); count(1, 0); assert(found <= 1); found = 0 }
  od
}

active proctype cluster() {
  byte at, found
end:
  do
  :: atomic { leads && lastIndex < ENTRIES -> lastIndex++ }
  :: atomic { commitIndex < lastIndex -> commitIndex++ }
  /* The leader drops its oldest receipt. */
  :: atomic { completeFrom <= lastIndex -> completeFrom++ }
  /* The leader restarts, and loses leadership. */
  :: atomic { leads -> leads = false; completeFrom = lastIndex + 1; lastRepeatIndex = 0 }
  :: atomic { term < TERMS ->
       term++; leads = true; lastRepeatIndex = 0
       do
       :: lastIndex > commitIndex -> origin[lastIndex] = 0; lastIndex--
       :: break
       od
       commitIndex = lastIndex; select (completeFrom : 1 .. lastIndex + 1) }
  /* The follower applied an entry from a later term without seeing its own write. */
  :: atomic { copies > 0 && sentTerm < term ->
       count(1, 0)
       if :: found == 0 -> copies = 0; isPlaced = false :: else -> found = 0 fi }
  od
}
