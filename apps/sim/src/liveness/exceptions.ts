/** The limits of the guarantee in combined-faults.ts. */
import type { Host } from './host.ts'
import { type FaultName, LOADS, type Plan } from './plan.ts'

export interface Member {
  readonly fault: FaultName | undefined
  /** Whether its backlog has reached a follower's size limit. */
  readonly isFull: boolean
  /** Whether it lacks entries that were committed before the latest fault began. */
  readonly isBehind: boolean
  readonly knowsLeader: boolean
}

type Exception = (member: Member, all: readonly Member[], plan: Plan) => boolean

/** Each of these keeps a member from counting towards a majority, although it can store and exchange entries. */
const EXCEPTIONS: Readonly<Record<string, Exception>> = {
  // The follower protects its disk, so writes wait until it has applied some entries.
  'size limit': ({ isFull }) => isFull,

  // The follower must store all earlier entries, or a snapshot, before it can acknowledge a new entry.
  'slow disk that is catching up': ({ fault, isBehind }) =>
    isBehind && (fault === 'slow disk' || fault === 'stalling disk'),

  // A vote must be written before it is sent, and most elections have timed out by then.
  'election that needs a stalling disk': ({ fault, knowsLeader }) =>
    fault === 'stalling disk' && !knowsLeader,

  // Entries wait behind the writes of a snapshot, until their latency exceeds the request timeout.
  'stalling disk of a group host': ({ fault }, _, { product }) =>
    fault === 'stalling disk' && product === 'group',

  // A member that stores nothing still exchanges heartbeats. As a follower, it indefinitely keeps a leader in office that cannot
  // reach the rest of the majority. As a leader, it assumes for ten election timeouts that the unreachable voter is down.
  'broken link alongside a member that only responds': ({ fault }, all, plan) =>
    fault === 'broken link' &&
    all.some(
      (other) => other.fault === 'hung disk' || findException(other, [], plan) !== undefined,
    ),
}

/**
 * Returns how much longer a leader with a slow state machine may stay in office, in election timeouts. Each recent
 * transfer doubles its wait of five timeouts, up to forty, so that equally slow members do not take turns.
 */
export function slowLeaderTimeouts(hosts: readonly Host[]): number {
  const transfers = hosts.reduce((sum, { handovers }) => sum + handovers, 0)
  return 5 * (Math.min(2 ** transfers, 8) - 1)
}

export function findException(
  member: Member,
  all: readonly Member[],
  plan: Plan,
): string | undefined {
  return Object.keys(EXCEPTIONS).find((name) => EXCEPTIONS[name]?.(member, all, plan))
}

export function describeMember(
  { node, world: { plan } }: Host,
  fault: FaultName | undefined,
  commitIndexAtFault: number,
): Member {
  const {
    commitIndex = 0,
    appliedIndex = 0,
    firstIndex = 1,
    durableIndex = 0,
    leader,
  } = node?.status() ?? {}
  const backlog = commitIndex - Math.max(appliedIndex, firstIndex - 1)
  return {
    fault,
    // The factor is 3, but this estimate omits the headers of the entries.
    isFull: backlog * LOADS[plan.load].commandBytes > 2.8 * plan.backlogBytes,
    isBehind: durableIndex < commitIndexAtFault,
    knowsLeader: leader !== null,
  }
}
