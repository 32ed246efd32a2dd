/*
 * Verifies the startup decisions of members with empty storage. Models `decideStartup`,
 * protocol/observations.ts and member/bootstrap.ts in cluster. Each `#ifndef` encloses one rule, and
 * check.sh verifies that disabling it violates one of these properties:
 *
 * 1. The initial members never have different first log entries.
 * 2. Node 0 never bootstraps while a survivor that it has seen still has its data.
 * 3. A survivor that responds without data no longer blocks bootstrap.
 *
 * Nodes 0 and 1 are the initial members. The survivor is a member of an earlier cluster. Either it has
 * this deployment's options and can make contact, or only DNS lists it. Any request or DNS lookup can
 * fail, and any response can be delayed. A wiped node restarts with a new ID and no observations.
 */
#define WIPES 2
#define PROCESSES 3

mtype = { IDLE, SENT, SILENT, EMPTY, DATA }

/* An initial member. Its first log entry is 0 while it is empty, and otherwise encodes both IDs. */
typedef Member {
  byte id = 1, entry, peerId, peerEntry, firstRoundId
  mtype response = IDLE
  bool isFenced
}
Member member[2]
byte wipes
#define SELF member[node]
#define PEER member[1 - node]
#define ENTRY(selfId, peerId) (node == 0 -> 16 * selfId + peerId : 16 * peerId + selfId)
#define LISTS_SELF(entry) ((node == 0 -> entry / 16 : entry % 16) == SELF.id)

/* The survivor's current process, and the state of node 0's request to it. */
byte process = 1, responder, callerAtSend
bool hasData = true, isDeployedHere, isResolved
mtype survivorResponse = IDLE

/* Node 0's observations. `wasSeen` is the truth that they must reflect. */
byte caller, probedProcess
bool isOwn, wasSeen
#define IS_OBSTACLE (isOwn || (caller != 0 && caller != probedProcess))

inline observeSurvivor() {
  if
  :: survivorResponse == SILENT
#ifdef WITHOUT_REMEMBERED_RESPONSE
     isOwn = false
#endif
#ifdef WITHOUT_REMEMBERED_REQUEST
     caller = 0
#endif
  :: else ->
     ok = survivorResponse == DATA && responder == caller
#ifndef WITHOUT_ORDER_CHECK
     ok = ok || caller != callerAtSend
#endif
     caller = (ok -> caller : 0)
     ok = isResolved || isDeployedHere
#ifndef WITHOUT_DNS_CHECK
     ok = ok || isOwn
#endif
     isOwn = survivorResponse == DATA && ok
     probedProcess = (survivorResponse == DATA -> responder : 0)
     wasSeen = wasSeen || (isOwn && hasData && responder == process)
     assert(survivorResponse == DATA || responder != process || !IS_OBSTACLE || caller != callerAtSend)
  fi
  survivorResponse = IDLE; responder = 0; callerAtSend = 0; isResolved = false
}

inline store(first) {
  SELF.entry = first
  assert(PEER.entry == 0 || PEER.entry == first)
}

inline decide() {
  ok = SELF.firstRoundId == 0 && SELF.response == DATA && LISTS_SELF(SELF.peerEntry)
#ifndef WITHOUT_FENCE
  ok = ok && !SELF.isFenced
#endif
  if :: ok -> store(SELF.peerEntry) :: else fi
  ok = SELF.response != DATA && (node != 0 || !IS_OBSTACLE)
#ifndef WITHOUT_ALL_INITIAL_MEMBERS
  ok = ok && SELF.response == EMPTY
#endif
#ifndef WITHOUT_FIRST_MEMBER
  ok = ok && node == 0
#endif
#ifdef WITHOUT_SECOND_ROUND
  SELF.firstRoundId = SELF.peerId + 1
#endif
  if
  :: ok && SELF.firstRoundId == SELF.peerId + 1 ->
     assert(node != 0 || !wasSeen)
     store(ENTRY(SELF.id, SELF.peerId))
     SELF.firstRoundId = 0
  :: else -> SELF.firstRoundId = (ok && SELF.firstRoundId == 0 -> SELF.peerId + 1 : 0)
  fi
  SELF.response = IDLE; SELF.peerId = 0; SELF.peerEntry = 0; ok = false
}

proctype initialMember(byte node) {
  bool ok
end:
  do
  /* A round begins. It is the second round if `firstRoundId` is set. */
  :: atomic { SELF.entry == 0 && SELF.response == IDLE ->
       SELF.response = SENT; SELF.isFenced = false
       if
       :: node == 0 ->
          if :: isResolved = true :: isResolved = false fi
          callerAtSend = caller
          survivorResponse = (isResolved || isOwn || caller != 0 -> SENT : SILENT)
       :: else
       fi }
  :: d_step { SELF.response == SENT -> SELF.response = SILENT }
  :: d_step { SELF.response == SENT ->
       SELF.response = (PEER.entry == 0 -> EMPTY : DATA)
       SELF.peerId = PEER.id; SELF.peerEntry = PEER.entry
       PEER.isFenced = PEER.isFenced || SELF.firstRoundId != 0 }
  :: d_step { SELF.response != IDLE && SELF.response != SENT && (node != 0 || survivorResponse != SENT) ->
       if :: node == 0 -> observeSurvivor() :: else fi
       decide() }
  :: d_step { wipes < WIPES ->
       wipes++; SELF.id++; SELF.entry = 0; SELF.response = IDLE
       SELF.peerId = 0; SELF.peerEntry = 0; SELF.firstRoundId = 0
       if
       :: node == 0 ->
          caller = 0; probedProcess = 0; isOwn = false; wasSeen = false
          survivorResponse = IDLE; responder = 0; callerAtSend = 0; isResolved = false
       :: else
       fi }
  od
}

init {
  atomic {
    if :: isDeployedHere = true :: isDeployedHere = false fi
    run initialMember(0); run initialMember(1)
  }
end:
  do
  :: d_step { survivorResponse == SENT -> survivorResponse = SILENT }
  :: d_step { survivorResponse == SENT -> survivorResponse = (hasData -> DATA : EMPTY); responder = process }
  :: d_step { hasData && isDeployedHere && member[0].entry == 0 -> caller = process; wasSeen = true }
  /* The survivor restarts with its data, is wiped, or is restored from a backup. */
  :: d_step { process < PROCESSES -> process++; hasData = true }
  :: d_step { process < PROCESSES -> process++; hasData = false; wasSeen = false }
  od
}
