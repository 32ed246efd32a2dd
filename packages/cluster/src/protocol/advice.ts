/** Recovery instructions for situations that need operator intervention. */
import type { Membership, Peer, Position } from '@coracle/raft-core'
import { NO_ADDRESS } from '../options.ts'
import { knowsCluster, type WaitReason } from './bootstrap.ts'
import { describeEnd, describeUnreachable, listReasons } from './describe.ts'
import { hasData, type Replies } from './messages.ts'

/** Maximum number of another cluster's members to list in a message. */
const MAX_NAMED = 16

/** Describes what a member with empty storage is waiting for. */
export function describeBootstrapWait(reason: WaitReason): string {
  const unreachable = 'replies' in reason ? describeUnreachable(reason.replies) : []
  switch (reason.type) {
    case 'one-cluster':
      return `its contacts to belong to one cluster${listReasons(unreachable)}. Correct founders, join or DNS, or stop the wrong cluster, and restart this member`
    case 'startup-checks': {
      const checking = [...reason.replies].flatMap(([at, reply]) => (hasData(reply) ? at : []))
      return `the startup checks of ${checking.toSorted().join(' and ')}${listReasons(unreachable)}`
    }
    case 'silent-survivors':
      return (
        `${reason.addresses.join(' or ')}, where its cluster was seen. If that cluster is permanently lost, ` +
        'restart this member and every other waiting member. Restore a backup on one of them first, or the new cluster will be empty'
      )
    case 'leader': {
      // There may be no leader. Only the peers that know the cluster can report why.
      const peers = [...reason.replies].flatMap(([at, reply]) => (knowsCluster(reply) ? at : []))
      const hint = `. If this persists, see the log of ${peers.toSorted().join(' or ')}`
      return `a leader to add this member${listReasons(unreachable)}${peers.length > 0 ? hint : ''}`
    }
    case 'cluster':
      return `a cluster to join, since ${reason.address} is not a founder${listReasons(unreachable)}`
    case 'founders': {
      const differing = [...reason.differing].flatMap(([at, reply]) =>
        reply.state === 'empty' ? `${at} has other founders (${reply.founders.join(', ')})` : [],
      )
      return `all founders${listReasons([...unreachable, ...differing])}`
    }
    case 'first-founder':
      return `${reason.address} to bootstrap the cluster`
    case 'bootstrap-step':
      return (
        'a cluster, because all founders are empty. If the cluster has run before, check that the volumes are mounted. ' +
        'Stop a member before you mount its volume, or the data can be corrupted. ' +
        "To create the cluster, stop this member, and run the bootstrap step here (bootstrap: 'once')"
      )
    case 'delay':
      return 'any existing cluster to make contact before it bootstraps a new one'
  }
}

/** Describes what a leaderless member is waiting for. */
export function awaitedByMember(
  { voters, peers }: Membership,
  last: Position,
  replies: Replies,
): string {
  const unreachable = describeUnreachable(replies)
  if (voters.length === 0) return `the leader to contact this member${listReasons(unreachable)}`
  const replaced = peers.flatMap(({ id, address }) => {
    const reply = replies.get(address)
    if (reply?.state === 'empty' && reply.id !== id) return [`${address} has lost its data`]
    return (reply?.from?.id ?? id) === id ? [] : [`another member runs at ${address}`]
  })
  const obstacles = [...unreachable, ...replaced]
  if (obstacles.length === 0) return 'a leader election'
  return (
    `a majority of ${voters.length} voters${listReasons(obstacles)}. Its log ${describeEnd(last)}. ` +
    'Start those voters with their data. If the majority is permanently lost, call recoverMember ' +
    'on the surviving member with the most recent log (highest term, then highest index), and start that member first. ' +
    'With startEmbedded, call recoverEmbedded instead'
  )
}

/**
 * Returns instructions for the operator when this member and its peers belong to different
 * clusters. Only the operator can decide which data to keep, so both options are described. All
 * members of the discarded cluster must stop before any is wiped, or the wiped members would rejoin
 * it.
 */
export function describeChoice(self: Peer, others: Replies): string {
  const members = [...others.values()]
    .filter(hasData)
    .flatMap(({ membership }) => membership.peers.map(({ address }) => address))
  const addresses = [...new Set([...others.keys(), ...members])].filter(
    (address) => address !== self.address && address !== NO_ADDRESS,
  )
  const named = addresses.slice(0, MAX_NAMED).join(', ')
  return (
    'Check founders and join. If they are correct, choose which data to keep. To keep the local data, ' +
    `for example after a recovery or restore, stop all of ${named}${addresses.length > MAX_NAMED ? ' and their peers' : ''}, ` +
    'then move their directories aside, and start this member before them. To join their cluster instead, move the local directory aside'
  )
}
