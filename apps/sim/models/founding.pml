/*
 * Verifies that a member that has lost its data never votes. Models protocol/identity/founding.ts in raft-core.
 * Each `#if` encloses one rule, and check.sh verifies that disabling it violates one of these properties.
 * WITHOUT_ANY_RULE disables all of them, as in release 1.0.
 *
 * 1. Every leader of a later term has the acknowledged write.
 * 2. No second cluster ID is committed while a node knows the first, or after a write.
 * 3. A member that is wiped after the write never receives entries again, so it cannot vote with an old log.
 * 4. An interrupted first start does not deadlock: with all members up, one of them can be elected, even
 *    after a wipe.
 * 5. After the write, every majority that has its data can elect a leader by itself.
 *
 * The model also covers restored members. A wipe is then a second restore, and the entry with the cluster ID
 * stands for the first entry after the backup.
 *
 * Three initial members crash at any time. Two of them are also wiped at any time, and restart with the same ID.
 * After the write, some member keeps the commit index that covers the cluster ID. Any message can be lost, and
 * any reply delayed. An election that began before a wipe expires before the wiped member is back.
 */
#define NODES 3
#define TERMS 3
#define WIPES 2

mtype = { FOLLOWER, CANDIDATE, LEADER }

/* A log is its cluster ID (0 without that entry), its last term, and whether it contains the write. */
typedef Node {
  mtype role = FOLLOWER
  byte term, clusterId, lastTerm, replies, writeReplies
  bool hasVoted, hasWrite, isFounded, isCommitStored, hasLostData
}
Node node[NODES]
byte wipes, clusters, writeTerm, writeCluster
bool isProposed
hidden byte i, j, voters, electable

#define BIT(n) (1 << (n))
#define ALL (BIT(NODES) - 1)
#define IS_MAJORITY(set) ((set) != 0 && ((set) & ((set) - 1)) != 0)
#define IS_UP_TO_DATE(a, b) (a.lastTerm > b.lastTerm || (a.lastTerm == b.lastTerm && a.hasWrite >= b.hasWrite))

#if defined(WITHOUT_ANY_RULE) || defined(WITHOUT_UNANIMOUS_ELECTION)
#define WINS(n, set) IS_MAJORITY(set)
#else
#define WINS(n, set) (node[n].isFounded -> IS_MAJORITY(set) : (set) == ALL)
#endif

#if defined(WITHOUT_ANY_RULE) || defined(WITHOUT_UNANIMOUS_COMMIT)
#define COMMITS_ID(set) IS_MAJORITY(set)
#else
#define COMMITS_ID(set) ((set) == ALL)
#endif

#if defined(WITHOUT_ANY_RULE) || defined(WITHOUT_EMPTY_VOTER_CHECK)
#define IS_EMPTY_VOTER(candidate, voter) false
#else
#define IS_EMPTY_VOTER(candidate, voter) (candidate.isFounded && voter.clusterId == 0)
#endif

#if defined(WITHOUT_ANY_RULE) || defined(WITHOUT_FOUNDING_CANDIDATE_CHECK)
#define IS_LATE_FOUNDER(candidate, voter) false
#else
#define IS_LATE_FOUNDER(candidate, voter) (!candidate.isFounded && voter.isFounded)
#endif

#if defined(WITHOUT_ANY_RULE) || defined(WITHOUT_EXPECTED_DATA)
#define LACKS_EXPECTED_DATA(leader, follower) false
#else
#define LACKS_EXPECTED_DATA(leader, follower) (leader.isFounded && follower.clusterId == 0)
#endif

#if defined(WITHOUT_ANY_RULE) || defined(WITHOUT_COMMAND_DELAY)
#define ACCEPTS_COMMANDS(leader) true
#else
#define ACCEPTS_COMMANDS(leader) leader.isFounded
#endif

#define WOULD_VOTE(candidate, voter) \
  (IS_UP_TO_DATE(candidate, voter) && !IS_EMPTY_VOTER(candidate, voter) && !IS_LATE_FOUNDER(candidate, voter))

#define SELF node[self]

inline stepDown(it) { it.role = FOLLOWER; it.replies = 0; it.writeReplies = 0 }

inline expireElection(it) { if :: it.role == CANDIDATE -> stepDown(it) :: else fi }

/* Delivers a vote request or the leader's log. The sender acts on the reply later, or never. */
inline send(to) {
  if
  :: SELF.term > node[to].term -> node[to].term = SELF.term; node[to].hasVoted = false; stepDown(node[to])
  :: else
  fi
  if
  :: SELF.term == node[to].term && SELF.role == CANDIDATE && !node[to].hasVoted && WOULD_VOTE(SELF, node[to]) ->
     node[to].hasVoted = true
     SELF.replies = SELF.replies | BIT(to)
  :: SELF.term == node[to].term && SELF.role == LEADER && !LACKS_EXPECTED_DATA(SELF, node[to]) ->
     assert(!node[to].hasLostData)
     stepDown(node[to])
     node[to].isFounded = node[to].isFounded || SELF.isFounded
#ifndef WITHOUT_STORED_COMMIT
     if :: !IS_UP_TO_DATE(node[to], SELF) -> node[to].isCommitStored = node[to].isFounded :: else fi
#endif
     node[to].clusterId = SELF.clusterId; node[to].lastTerm = SELF.lastTerm; node[to].hasWrite = SELF.hasWrite
     SELF.replies = SELF.replies | BIT(to)
     SELF.writeReplies = SELF.writeReplies | (SELF.hasWrite -> BIT(to) : 0)
  :: else
  fi
}

/* Sets `electable` if the members in `set` can elect one of themselves in a new term. */
inline findCandidate(set) {
  electable = false
  for (i : 0 .. NODES - 1) {
    voters = 0
    for (j : 0 .. NODES - 1) {
      voters = voters | ((set & BIT(j)) && WOULD_VOTE(node[i], node[j]) -> BIT(j) : 0)
    }
    electable = electable || ((set & BIT(i)) && WINS(i, voters))
  }
}

#define KEEPS_COMMIT(n) (node[(n + 1) % NODES].isCommitStored || node[(n + 2) % NODES].isCommitStored)

proctype member(byte self) {
end:
  do
  :: d_step { SELF.role != LEADER && SELF.term < TERMS ->
       SELF.term++; SELF.role = CANDIDATE; SELF.hasVoted = true; SELF.replies = BIT(self) }
  :: d_step { SELF.role != FOLLOWER -> send((self + 1) % NODES) }
  :: d_step { SELF.role != FOLLOWER -> send((self + 2) % NODES) }
  :: d_step { SELF.role == CANDIDATE && WINS(self, SELF.replies) ->
       assert(writeTerm == 0 || SELF.term < writeTerm || SELF.hasWrite)
       if :: SELF.clusterId == 0 -> clusters++; SELF.clusterId = clusters :: else fi
       SELF.role = LEADER; SELF.lastTerm = SELF.term; SELF.isCommitStored = SELF.isFounded
       SELF.replies = BIT(self); SELF.writeReplies = (SELF.hasWrite -> BIT(self) : 0) }
  :: d_step { SELF.role == LEADER && !SELF.isFounded && COMMITS_ID(SELF.replies) ->
       assert(writeTerm == 0 || writeCluster == SELF.clusterId)
       for (i : 0 .. NODES - 1) { assert(!node[i].isFounded || node[i].clusterId == SELF.clusterId) }
       SELF.isFounded = true }
  /* The commit index is stored with the next entry, or earlier. */
  :: d_step { SELF.isFounded -> SELF.isCommitStored = true }
  :: d_step { SELF.role == LEADER && !isProposed && ACCEPTS_COMMANDS(SELF) ->
       isProposed = true; SELF.hasWrite = true; SELF.writeReplies = BIT(self)
       SELF.isCommitStored = SELF.isFounded }
  :: d_step { SELF.role == LEADER && SELF.isFounded && writeTerm == 0 && IS_MAJORITY(SELF.writeReplies) ->
       writeTerm = SELF.term; writeCluster = SELF.clusterId }
  /* A crash, and a wipe. */
  :: d_step { stepDown(SELF); SELF.isFounded = SELF.isCommitStored }
  :: d_step { self != 0 && wipes < WIPES && (writeTerm == 0 || KEEPS_COMMIT(self)) ->
       wipes++; SELF.hasLostData = writeTerm != 0; stepDown(SELF)
       SELF.term = 0; SELF.hasVoted = false; SELF.clusterId = 0; SELF.lastTerm = 0
       SELF.hasWrite = false; SELF.isFounded = false; SELF.isCommitStored = false
       expireElection(node[(self + 1) % NODES]); expireElection(node[(self + 2) % NODES]) }
  /* Properties 4 and 5. */
  :: d_step { wipes <= 1 -> findCandidate(ALL); assert(electable) }
  :: d_step { writeTerm != 0 && node[(self + 1) % NODES].clusterId != 0 && node[(self + 2) % NODES].clusterId != 0 ->
       findCandidate((ALL - BIT(self))); assert(electable) }
  od
}

init { atomic { run member(0); run member(1); run member(2) } }
