/** What a leader knows of each member: its progress in Raft, and what its process has said. */
import type { NodeId, NodeStatus, Peer } from '@coracle/raft-core'
import type { Settings } from '../options.ts'
import type { Phase, Progress, Sender } from './messages.ts'

/** The latest word of a member. Null if it was asked and said nothing, as release 0.2 does. */
export interface Statement {
  readonly sender: Sender | null
  /** When its process was first seen in this phase. */
  readonly sinceMs: number
}

/** What the status of a leader does not tell of a member. */
export interface History {
  /** For how long it had been silent when this leader was elected; 0 once it has answered. */
  readonly earlierSilentMs: number
  /** For how long it has lacked entries, and has stored none of them. */
  readonly stalledMs: number
}

export interface Standing extends Peer, Omit<Progress, 'isStalled'> {
  readonly isLeader: boolean
  readonly isVoter: boolean
  /** It answers every heartbeat. A responsive member may have ended an election timeout ago. */
  readonly isPrompt: boolean
  /** Its log is nearly that of the leader (thesis 4.2.1). */
  readonly isCaughtUp: boolean
  readonly isReceivingSnapshot: boolean
  /** 0 unless it is stalled, as a member is whose disk hangs or is full. */
  readonly stalledMs: number
  /** Undefined if it has not been asked yet. */
  readonly sender: Sender | null | undefined
  readonly phase: Phase | undefined
  readonly phaseMs: number
}

/** All members, the leader included. */
export type Roster = readonly Standing[]

const MAX_MISSED_HEARTBEATS = 2
/** A member may have just returned, so a leader waits this many election timeouts for it. */
const CONFIRMING_TIMEOUTS = 4

export function toRoster(
  status: NodeStatus,
  statements: ReadonlyMap<NodeId, Statement>,
  findHistory: (id: NodeId) => History,
  { node, electionMs, stallMs, environment }: Settings,
): Roster {
  const { membership, membershipIndex, lastIndex } = status
  const own = { matchIndex: lastIndex, silentTicks: 0, snapshot: null }
  const progress = new Map(status.peers.map((peer) => [peer.id, peer]))
  const nowMs = environment.now()
  return membership.peers.map(({ id, address }) => {
    const { matchIndex, silentTicks, snapshot } = progress.get(id) ?? own
    const { sender, sinceMs = nowMs } = statements.get(id) ?? {}
    const history = findHistory(id)
    const ownSilentMs = silentTicks * node.tickMs
    const isConfirmed = ownSilentMs >= CONFIRMING_TIMEOUTS * electionMs
    const silentMs = Math.round(ownSilentMs + (isConfirmed ? history.earlierSilentMs : 0))
    const stalledMs = history.stalledMs >= stallMs ? history.stalledMs : 0
    // A new leader counts silence from its election, so only an acknowledged entry proves a reply.
    const isResponsive = matchIndex > 0 && silentMs < electionMs && stalledMs === 0
    return {
      id,
      address,
      isLeader: id === status.id,
      isVoter: membership.voters.includes(id),
      lag: lastIndex - matchIndex,
      silentMs,
      isResponsive,
      isPrompt: isResponsive && silentTicks <= MAX_MISSED_HEARTBEATS * node.heartbeatTicks,
      isCaughtUp: matchIndex >= Math.max(membershipIndex, lastIndex - node.maxPromotionLag),
      isReceivingSnapshot: snapshot !== null,
      stalledMs,
      zone: sender?.zone,
      sender,
      phase: sender?.phase,
      phaseMs: nowMs - sinceMs,
    }
  })
}
