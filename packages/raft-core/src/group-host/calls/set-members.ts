/** Gives a group exactly the requested voters, in one membership change. */
import { RaftError } from '../../errors.ts'
import type { RunningNode } from '../../node/node.ts'
import { sleep } from '../../platform/waiting.ts'
import type { MembershipChange, NodeId, Peer } from '../../types.ts'
import type { HostContext } from '../context.ts'
import type { HostedGroup } from '../contract.ts'
import { ObsoleteMoveError } from './obsolete-move.ts'

const POLL_MS = 20
/** How long a new replica may be unresponsive while it catches up. */
const SILENT_MS = 5_000

interface Steps<Group extends HostedGroup> {
  /** Returns the replica that a process has, or the next one that it can create. */
  readonly prepare: (process: NodeId) => Promise<Peer>
  /** Throws if the node has stopped, or a later move has cancelled this one. */
  readonly checkWanted: () => void
  readonly context: HostContext<Group>
}

/** Runs on the leader. The new replicas catch up as learners first. */
export async function setMembers<Group extends HostedGroup>(
  node: RunningNode,
  processes: readonly NodeId[],
  steps: Steps<Group>,
): Promise<void> {
  const wanted: NodeId[] = []
  for (const process of processes) {
    const peer = await steps.prepare(process)
    wanted.push(peer.id)
    if (!node.status().membership.peers.some(({ id }) => id === peer.id))
      await node.changeMembership([{ type: 'add-learner', peer }]).catch(retry)
  }
  await awaitCatchUp(node, wanted, steps)
  const { peers, voters } = node.status().membership
  const changes: MembershipChange[] = [
    ...wanted.flatMap((id) =>
      voters.includes(id) ? [] : { type: 'promote-learner' as const, id },
    ),
    ...peers.flatMap(({ id }) => (wanted.includes(id) ? [] : { type: 'remove' as const, id })),
  ]
  if (changes.length > 0) await node.changeMembership(changes).catch(retry)
  // Another move may have been in progress. The next attempt waits for it, and corrects its result.
  const { membership, membershipIndex, commitIndex } = node.status()
  if (membershipIndex > commitIndex || String(membership.voters) !== String(wanted.toSorted()))
    throw new RaftError('MEMBERSHIP_CHANGE_PENDING', 'another membership change is in progress')
}

/** The membership or a learner's progress may have changed since the check, so a refusal is not final. */
function retry(error: unknown): never {
  if (!(error instanceof RaftError && error.code === 'MEMBERSHIP_CHANGE_REFUSED')) throw error
  throw new RaftError('UNAVAILABLE', error.message)
}

/** Waits until the learners among `wanted` have caught up, and have the entries that the leader has now. */
async function awaitCatchUp<Group extends HostedGroup>(
  node: RunningNode,
  wanted: readonly NodeId[],
  { checkWanted, context: { shared, signal } }: Steps<Group>,
): Promise<void> {
  const { lastIndex } = node.status()
  for (let silentMs = 0; ; await sleep(shared.environment, POLL_MS, signal)) {
    signal.throwIfAborted()
    checkWanted()
    const { role, membership, peers } = node.status()
    if (role !== 'leader') throw new RaftError('NOT_LEADER', 'the leader has changed')
    const removed = wanted.find((id) => !membership.peers.some((peer) => peer.id === id))
    if (removed !== undefined)
      throw new ObsoleteMoveError(
        `the move was cancelled, because the replica ${removed} was removed`,
      )
    const behind = peers.filter(
      ({ id, part, matchIndex, isCaughtUp }) =>
        wanted.includes(id) && part === 'learner' && (!isCaughtUp || matchIndex < lastIndex),
    )
    if (behind.length === 0) return
    const silent = behind.find(({ active }) => !active)
    silentMs = silent === undefined ? 0 : silentMs + POLL_MS
    if (silentMs > SILENT_MS) throw new RaftError('UNAVAILABLE', `${silent?.id} does not respond`)
  }
}
