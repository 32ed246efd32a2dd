import { checkMethods, checkObject, checkOptional } from '../checks.ts'
import { encodeMembership } from '../codec/records.ts'
import type { DurableStateMachine } from '../contracts/durable-state-machine.ts'
import type { AppendBatch, Storage, Stored } from '../contracts/storage.ts'
import { RaftError } from '../errors.ts'
import { resolveOptions } from '../options.ts'
import { removedFrom } from '../protocol/next-membership.ts'
import { Raft } from '../protocol/raft.ts'
import {
  bootstrapMembership,
  type LogIndex,
  type Membership,
  type NodeId,
  type Peer,
  type Position,
} from '../types.ts'
import { checkStorage, idFrom, peersFrom } from './arguments.ts'
import { checkOwner } from './owner.ts'
import { checkDurableSnapshot, checkStoredSnapshot, newerOf } from './restore-state.ts'

/**
 * The term of the recovered cluster is higher than the survivor's by this. So a member of the old
 * cluster that still runs has an outdated term, and cannot reach the new one by holding elections.
 */
const TERM_STEP = 1_000_000

export interface RecoveryOptions {
  /** The survivor, to which the storage belongs: a member of the lost cluster. */
  readonly id: NodeId
  /**
   * The members of the new cluster, all voters: the survivor, and nodes with an empty storage and a
   * new id. It is best to start with the survivor alone and to add the others while it runs.
   */
  readonly members: readonly Peer[]
  /**
   * The log may contain entries that are not known to be committed. True: commit them all. False:
   * refuse the recovery if there are any. Default false.
   */
  readonly commitUncertain?: boolean
  /**
   * The state machine of the survivor, if it is durable: it has the newest snapshot. It is loaded, so
   * open it anew before a node is started with it.
   */
  readonly stateMachine?: DurableStateMachine
}

/** The result of a recovery, and which entries may be lost. */
export interface Recovery {
  /** The new membership. */
  readonly membership: Membership
  /** The previous membership. The ids of members that are not in the new one cannot be reused. */
  readonly previous: Membership
  /** The log position of the new membership. Everything before it is committed now. */
  readonly position: Position
  /**
   * The commit index in this storage. Entries that the lost cluster committed after `position.index
   * - 1` are lost. Entries between the two may or may not have been committed; now they are.
   */
  readonly knownCommitted: LogIndex
}

/**
 * Disaster recovery: creates a new cluster from the storage of one member after a permanent quorum
 * loss. Entries that only the lost members had are lost, even if they were acknowledged. Do not use
 * it while a majority can be restored.
 *
 * Run it on one storage only: that of the survivor with the most up-to-date log (highest last term,
 * then longest log). No node may use the storage meanwhile, and no other old member may run again
 * with its data: they return with an empty storage and a new id. This function loads the storage,
 * so open it anew before a node is started with it.
 *
 * Rejects with `RECOVERY_REFUSED`, and changes nothing, if the storage never belonged to a member,
 * if `members` reuses an id, or if there are uncertain entries without `commitUncertain`; with
 * `WRONG_STORAGE` if it belongs to another member or is an incomplete copy; with `STATE_MISSING` if
 * the log needs the snapshot of a durable `stateMachine`; with the error of the storage if it is in
 * use or corrupted.
 *
 * @example
 * await using storage = levelStorage({ location: '/var/lib/orders' })
 * const members = [{ id: 'a', address: 'http://10.0.0.1:2380' }]
 * const { position } = await recoverCluster(storage, { id: 'a', members, commitUncertain: true })
 */
export async function recoverCluster(
  storage: Storage,
  options: RecoveryOptions,
): Promise<Recovery> {
  checkStorage(storage)
  checkObject('options', options)
  idFrom('id', options.id)
  peersFrom('members', options.members)
  checkOptional(options, { commitUncertain: 'boolean' })
  if (options.stateMachine) checkMethods('stateMachine', options.stateMachine, ['loadSnapshot'])
  const stored = await storage.load()
  checkOwner(stored, options.id)
  const { signal } = new AbortController()
  const own = (await options.stateMachine?.loadSnapshot({ signal })) ?? null
  const snapshot = newerOf(own, stored.snapshot)
  if (options.stateMachine) checkDurableSnapshot(stored, snapshot)
  else checkStoredSnapshot(stored)
  const survivor = restoreProtocol({ ...stored, snapshot }, options.id)
  const { append } = survivor.effects()
  const previous = survivor.membership
  check(survivor, options)
  const membership = recoveredMembership(previous, options.members)
  const position = { term: survivor.term + TERM_STEP, index: survivor.lastIndex + 1 }
  const batch: AppendBatch = {
    // After a crash the snapshot may be ahead of the log.
    reset: append?.reset ?? null,
    entries: [{ ...position, type: 'membership', data: encodeMembership(membership) }],
    // The survivor votes for itself, so that no other node can win this term.
    hardState: { term: position.term, votedFor: options.id, commitIndex: position.index },
  }
  await storage.append(batch)
  return { membership, previous, position, knownCommitted: survivor.commitIndex }
}

/** The protocol with the state from the storage; throws if that state is inconsistent. */
function restoreProtocol(stored: Stored, id: NodeId): Raft {
  return new Raft({
    id,
    options: resolveOptions({}),
    stored,
    bootstrap: null,
    appliedIndex: stored.snapshot?.position.index ?? 0,
    random: () => 0,
  })
}

function check(survivor: Raft, { id, members, commitUncertain = false }: RecoveryOptions): void {
  const { peers, removed } = survivor.membership
  if (peers.length === 0) refuse('the storage never belonged to a member of a cluster')
  if (!peers.some((peer) => peer.id === id)) refuse(`${id} is not a member of the cluster`)
  if (!members.some((peer) => peer.id === id)) refuse(`members must contain ${id}`)
  const used = new Set([...peers, ...removed].map((peer) => peer.id))
  used.delete(id)
  const reused = members.find((peer) => used.has(peer.id))
  if (reused !== undefined)
    refuse(`${reused.id} was a member: start it with an empty storage and a new id`)
  const { commitIndex, lastIndex } = survivor
  if (commitIndex < lastIndex && !commitUncertain)
    refuse(
      `it is unknown whether entries ${commitIndex + 1} to ${lastIndex} were committed: ` +
        'set commitUncertain to commit them',
    )
}

function recoveredMembership(previous: Membership, members: readonly Peer[]): Membership {
  const founded = bootstrapMembership(members)
  return { ...founded, removed: removedFrom(previous, new Set(founded.voters)) }
}

function refuse(why: string): never {
  throw new RaftError('RECOVERY_REFUSED', why)
}
