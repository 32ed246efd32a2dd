/** A Raft rule, with its paper or thesis section (or `extension`) and its source file in packages/raft-core/src. */
export interface Rule {
  readonly text: string
  readonly section: string
  readonly file: string
}

const rule = (section: string, file: string, text: string): Rule => ({ section, file, text })

export const RULES = {
  timer: rule(
    '§5.2',
    'protocol/tick.ts',
    'A node waits for a leader until its election timeout expires',
  ),
  preVote: rule(
    'thesis 9.6',
    'protocol/rules/request-vote.ts',
    'A node starts an election only if a majority would vote for it',
  ),
  leaderDown: rule(
    'extension',
    'protocol/leadership/leader-down.ts',
    'A follower that detects a leader crash requests pre-votes immediately',
  ),
  rank: rule(
    'extension',
    'protocol/leadership/leader-down.ts',
    'If two followers campaign, the more up-to-date log wins, and then the lower ID',
  ),
  campaign: rule(
    '§5.2',
    'protocol/rules/request-vote.ts',
    'A candidate starts a term and votes for itself',
  ),
  vote: rule('§5.2', 'protocol/rules/request-vote.ts', 'A node votes at most once per term'),
  upToDate: rule(
    '§5.4.1',
    'protocol/rules/request-vote.ts',
    'A candidate whose log is behind gets no vote',
  ),
  majority: rule('§5.2', 'protocol/rules/request-vote.ts', 'A majority decides an election'),
  founding: rule(
    'extension',
    'protocol/identity/founding.ts',
    'A new cluster needs all initial members, so that an empty disk later proves data loss',
  ),
  noPreVote: rule(
    'thesis 9.6',
    'protocol/rules/request-vote.ts',
    'A node that hears from a leader grants no pre-vote',
  ),
  staleCandidate: rule(
    '§5.1',
    'protocol/rules/request-vote.ts',
    'A candidate from an earlier term gets no vote',
  ),
  liveLeader: rule(
    'thesis 4.2.3',
    'protocol/step.ts',
    'A node that hears from a leader ignores candidates',
  ),
  term: rule('§5.1', 'protocol/step.ts', 'The higher term takes precedence'),
  follow: rule('§5.2', 'protocol/step.ts', 'A node follows the leader of its term'),
  checkQuorum: rule(
    'thesis 6.2',
    'protocol/tick.ts',
    'A leader that cannot reach a majority steps down',
  ),
  heartbeat: rule('§5.2', 'protocol/rules/heartbeat.ts', 'Heartbeats reset the election timers'),
  heartbeatReply: rule(
    'thesis 6.2',
    'protocol/rules/heartbeat.ts',
    'Heartbeat responses show which followers are active',
  ),
  noOp: rule('§8', 'protocol/rules/roles.ts', 'A new leader appends an entry in its own term'),
  propose: rule('§5.3', 'protocol/rules/propose.ts', 'The leader appends to its own log first'),
  forward: rule(
    'thesis 6.2',
    'node/proposals/forwarding.ts',
    'A follower forwards proposals to the leader',
  ),
  append: rule(
    '§5.3',
    'protocol/rules/append-entries.ts',
    'A follower appends entries if the previous entry matches',
  ),
  probe: rule(
    '§5.3',
    'protocol/rules/append-entries.ts',
    'The leader retries with earlier entries until the logs match',
  ),
  truncate: rule(
    '§5.3',
    'protocol/rules/append-entries.ts',
    "The leader's entries overwrite conflicting entries",
  ),
  acknowledge: rule(
    '§5.3',
    'protocol/rules/append-entries.ts',
    'The leader tracks what each follower stores',
  ),
  earlierTerm: rule(
    '§5.4.2',
    'protocol/rules/commit.ts',
    'Counting replicas never commits an entry from an earlier term',
  ),
  commit: rule(
    '§5.3, §5.4.2',
    'protocol/rules/commit.ts',
    'The leader commits up to the last entry from its term that a majority stores',
  ),
  learnCommit: rule(
    '§5.3',
    'protocol/rules/commit.ts',
    "Followers adopt the leader's commit index",
  ),
  apply: rule('§5.3', 'node/applier.ts', 'Every node applies committed commands in order'),
  joint: rule(
    '§6',
    'protocol/state/quorum.ts',
    'Joint consensus requires majorities of both the old and the new voters',
  ),
  change: rule(
    '§6',
    'protocol/rules/membership-change.ts',
    'The leader appends a membership change only after the previous one is committed',
  ),
  quorumCheck: rule(
    'extension',
    'node/members/quorum-check.ts',
    'A voter is removed only if a majority of the remaining voters responds',
  ),
  membership: rule(
    '§6',
    'protocol/rules/log-changes.ts',
    'A membership takes effect as soon as it is in the log',
  ),
  removal: rule(
    'thesis 4.2.2',
    'protocol/rules/removal.ts',
    'A node leaves when its removal is committed',
  ),
  removedSender: rule('thesis 4.2.3', 'protocol/rules/removal.ts', 'Members ignore a removed node'),
  transfer: rule(
    'thesis 3.10',
    'protocol/rules/transfer.ts',
    'A leader transfers leadership by making a follower campaign',
  ),
  restart: rule(
    'Figure 2',
    'protocol/rules/restart.ts',
    'Term, vote and log survive a crash, but the commit index can fall back',
  ),
}
