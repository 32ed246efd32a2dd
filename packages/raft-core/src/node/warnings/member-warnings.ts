/**
 * Warns about members that are probably typing errors. Such a voter counts towards the quorum but never
 * votes. It is not rejected, because some transports can reach it.
 */
import type { Membership, NodeId, Peer } from '../../types.ts'
import { quote, type SafeWarn, type Warn } from '../../warnings/warnings.ts'
import type { NodeStatus } from '../status.ts'

/**
 * Checks the membership at a start. A later learner may be replacing the member whose address it has.
 * The warning must not prevent the start, because only a running cluster can correct its membership.
 */
export function warnOfStartingMembers(
  { membership, membershipIndex }: { membership: Membership; membershipIndex: number },
  warn: SafeWarn,
): void {
  const { peers, voters } = membership
  const checked = membershipIndex <= 1 ? peers : peers.filter(({ id }) => voters.includes(id))
  warnOfMistakes(checked, [], warn)
}

/** Checks the members that a leader is about to add or move, while it removes those in `leaving`. */
export function warnOfNewMembers(
  { role, membership }: NodeStatus,
  { added, leaving = [] }: { added: readonly Peer[]; leaving?: readonly NodeId[] },
  warn: Warn,
): void {
  if (role !== 'leader') return
  const changed = new Set([...leaving, ...added.map(({ id }) => id)])
  const staying = membership.peers.filter(({ id }) => !changed.has(id))
  warnOfMistakes(added, staying, warn)
}

function warnOfMistakes(checked: readonly Peer[], others: readonly Peer[], warn: Warn): void {
  const advice =
    'If that is a mistake, remove it with changeMembership on the leader, or correct the membership ' +
    'option if the cluster has not formed yet'
  const owners = new Map(others.map(({ id, address }) => [address, id]))
  for (const { id, address } of checked) {
    if (id === '')
      warn(`the member at ${quote(address)} has an empty id. ${advice}`, 'MEMBERSHIP_MISTAKE')
    const owner = owners.get(address)
    // Transports that route by id need no addresses.
    if (owner !== undefined && address !== '')
      warn(
        `member ${quote(id)} has the same address as ${quote(owner)}, ${quote(address)}, so most transports reach only one of them. ${advice}`,
        'MEMBERSHIP_MISTAKE',
      )
    owners.set(address, id)
  }
}
