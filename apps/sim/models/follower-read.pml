/*
 * Verifies that a follower read is linearizable when the leader replies without a heartbeat round.
 * Models protocol/rules/read-index.ts and node/reads.ts in raft-core. Each `#ifndef` encloses one rule, and
 * check.sh verifies that disabling it allows a stale read.
 *
 * Log replication is assumed to be correct: a new leader has every entry that a quorum has stored.
 * The membership changes from one arbitrary set of voters to another through joint consensus. The
 * remaining nodes are learners. Node 0 is the reader, and node 1 is the first leader.
 *
 * A sent message is never removed from the network. It can therefore arrive late, repeatedly or not
 * at all.
 */
#define NODES 4
#define TERMS 2
#define ENTRIES 3
#define READS 2
#define READER 0

#define OLD 0
#define JOINT 1
#define NEW 2

/* A set of nodes is a bit mask. */
#define SIZE(set) (((set) & 1) + ((set) >> 1 & 1) + ((set) >> 2 & 1) + ((set) >> 3 & 1))
#define MAJORITY(set, voters) (2 * SIZE((set) & voters) > SIZE(voters))
#define QUORUM(set, phase) \
  ((phase == NEW || MAJORITY(set, oldVoters)) && (phase == OLD || MAJORITY(set, newVoters)))
#define IN_TERM(t) ((term[0] == t) | (term[1] == t) << 1 | (term[2] == t) << 2 | (term[3] == t) << 3)

byte oldVoters, newVoters
byte term[NODES] = 1

/* The last entry and the last membership that a quorum has stored. */
byte storedIndex, storedPhase
/* The latest membership that any leader has appended. */
byte appendedPhase
/* The last entry that a leader has acknowledged to a client. */
byte acknowledged

/* The ID of the current read, and the index that the read must observe. */
byte readId, required
/* For each read ID, the terms in which the request was sent, as a bit mask. */
byte requests[READS + 1]

/* Handles the request with this ID that the reader sent in `sentTerm`, and delivers the reply. */
inline reply(id, sentTerm) {
  pair = 1 << self | 1 << READER
  ok = requests[id] >> sentTerm & 1
#ifndef WITHOUT_TERM_CHECK
  ok = ok && sentTerm == ownTerm
#endif
#ifndef WITHOUT_COMMIT_IN_TERM
  ok = ok && commitIndex > 0
#endif
#ifndef WITHOUT_OLD_MAJORITY
  ok = ok && (phase != JOINT || MAJORITY(pair, oldVoters))
#endif
  ok = ok && (phase != JOINT || MAJORITY(pair, newVoters))
#ifndef WITHOUT_QUORUM
  voters = (phase == OLD -> oldVoters : newVoters)
#ifndef WITHOUT_EXCLUDING_LEARNERS
  pair = pair & voters
#endif
  ok = ok && (phase == JOINT || 2 * SIZE(pair) > SIZE(voters))
#endif
#ifndef WITHOUT_ID_CHECK
  ok = ok && id == readId
#endif
  /* A delayed reply needs no separate step, because `required` is fixed when the read begins. */
  assert(!ok || commitIndex >= required)
  ok = false; pair = 0; voters = 0
}

/* A leader runs until its node learns of a later term. `phase` is its latest membership. */
proctype leader(byte self, ownTerm, phase) {
  byte matchIndex, matchPhase, commitIndex, commitPhase, pair, voters, i, t
  bool ok
end:
  do
  /* A quorum stores a new entry. The acknowledgements reach the leader in a later step. */
  :: d_step { term[self] == ownTerm && storedIndex < ENTRIES && QUORUM(IN_TERM(ownTerm), phase) ->
       storedIndex++; storedPhase = phase; matchIndex = storedIndex; matchPhase = phase }
  :: d_step { term[self] == ownTerm && commitIndex < matchIndex ->
       commitIndex = matchIndex; commitPhase = matchPhase
       acknowledged = (commitIndex > acknowledged -> commitIndex : acknowledged) }
  /* A membership takes effect when it is appended. */
  :: d_step { term[self] == ownTerm && commitIndex > 0 && commitPhase == phase && phase < NEW ->
       phase++; appendedPhase = (phase > appendedPhase -> phase : appendedPhase) }
  :: d_step { term[self] == ownTerm && self != READER ->
       for (i : 1 .. READS) { for (t : 1 .. TERMS) { reply(i, t) } }
       i = 0; t = 0 }
  od
}

init {
  byte node, phase, lastTerm = 1
  atomic { select (oldVoters : 1 .. 15); select (newVoters : 1 .. 15); run leader(1, 1, OLD) }
end:
  do
  /* A node votes in the next term, or learns of that term. */
  :: atomic { select (node : 0 .. NODES - 1); term[node] = term[node] + (term[node] < TERMS); node = 0 }
  /* A candidate wins an election. Its log may contain a membership that is not yet committed. */
  :: atomic { lastTerm < TERMS ->
       select (node : 0 .. NODES - 1); select (phase : storedPhase .. appendedPhase)
       if
       :: term[node] == lastTerm + 1 && QUORUM(IN_TERM(lastTerm + 1), phase) ->
          lastTerm++; run leader(node, lastTerm, phase)
       :: else
       fi
       node = 0; phase = 0 }
  :: d_step { readId < READS -> readId++; required = acknowledged }
  /* The reader sends or resends its request. */
  :: d_step { readId > 0 -> requests[readId] = requests[readId] | 1 << term[READER] }
  od
}
