import type { Entry, LogIndex, Membership, Peer } from '@coracle/raft-core'
import { decodeMembership } from '@coracle/raft-core/internal'
import type { Life, Observer, Violated, WorldView } from './observer.ts'

interface MembershipAt {
  readonly index: LogIndex
  readonly membership: Membership
}

/**
 * The global history of committed memberships, built from the applied entries on each node's disk.
 */
export class MembershipHistory {
  readonly #violated: Violated
  readonly #world: WorldView
  /** The initial membership and its index. */
  #origin: MembershipAt
  #history: MembershipAt[] = []
  /** Every membership that took effect on any node, committed or not. */
  #seen: MembershipAt[] = []
  /** The nodes that stopped because they were removed, and the index of the removal. */
  #gone = new Map<string, LogIndex>()
  /** The highest index that any node has applied. */
  #appliedIndex: LogIndex = 0
  /** How many membership entries have been checked on each node since it last started. */
  readonly #checked = new WeakMap<Life, { readonly of: readonly Entry[]; readonly count: number }>()

  constructor(world: WorldView, violated: Violated) {
    this.#world = world
    this.#origin = { index: 0, membership: world.founders }
    this.#violated = violated
  }

  get founders(): Membership {
    return this.#origin.membership
  }

  /**
   * The memberships that may be in effect: the latest committed membership and all later
   * uncommitted memberships.
   */
  get possible(): readonly Membership[] {
    const { index, membership } = this.newest ?? this.#origin
    const later = this.#seen.filter((entry) => entry.index > index)
    return [membership, ...later.map((entry) => entry.membership)]
  }

  /** The newest membership that is known to be committed. */
  get newest(): MembershipAt | null {
    return this.#history.at(-1) ?? null
  }

  /** The membership that was committed at exactly this index. */
  at(index: LogIndex): Membership | null {
    return this.#history.find((entry) => entry.index === index)?.membership ?? null
  }

  /** Whether this node was ever a member. */
  wasMember(id: string): boolean {
    return this.#history.some(({ membership }) => membership.peers.some((peer) => peer.id === id))
  }

  /**
   * Returns the log index of the membership that was in effect just before the node joined. Returns
   * null for an initial member or a node that never joined.
   */
  joinedAfter(id: string): LogIndex | null {
    const joined = this.#history.findIndex(({ membership: { peers } }) =>
      peers.some((peer) => peer.id === id),
    )
    return this.#history[joined - 1]?.index ?? null
  }

  get observer(): Observer {
    return {
      happened: (life, event) => {
        if (event.type === 'entries-applied') this.#applied(life, event.index)
        if (event.type === 'membership-changed') {
          const index = this.#world.statusOf(life.id)?.membershipIndex ?? 0
          this.#seen.push({ index, membership: event.membership })
        }
        if (event.type === 'node-removed') this.#gone.set(life.id, event.index)
        if (event.type === 'snapshot-taken' || event.type === 'snapshot-installed')
          this.#checkSnapshot(life)
      },
      recovered: ({ membership, position }) => {
        this.#origin = { index: position.index, membership }
        this.#history = []
        this.#seen = []
        this.#gone = new Map()
        this.#appliedIndex = 0
      },
      ended: () => this.#checkRemovals(),
    }
  }

  #applied(life: Life, appliedIndex: LogIndex): void {
    const { id, disk } = life
    const { memberships } = disk
    this.#appliedIndex = Math.max(this.#appliedIndex, appliedIndex)
    const checked = this.#checked.get(life)
    const next = memberships[checked?.count ?? 0]
    if (checked?.of === memberships && (next === undefined || next.index > appliedIndex)) return
    // Ignore entries covered by the snapshot, because they may be stale.
    const start = Math.max(disk.compactedIndex, disk.snapshotIndex, this.#origin.index - 1)
    const isApplied = ({ index }: { readonly index: LogIndex }): boolean =>
      index > start && index <= appliedIndex
    const applied = memberships.filter(isApplied)
    for (const { index, data } of applied)
      this.#add(id, { index, membership: decodeMembership(data) })
    const count = memberships.filter(({ index }) => index <= appliedIndex).length
    this.#checked.set(life, { of: memberships, count })
    const known = this.#history.filter(isApplied)
    if (known.length !== applied.length)
      this.#violated(
        `${id} applied ${applied.length} memberships from ${start} to ${appliedIndex}; others applied ${known.length}`,
      )
  }

  #add(id: string, entry: MembershipAt): void {
    const { index, membership } = entry
    const newest = this.newest
    if (newest === null || index > newest.index) {
      const why = whyInvalid(newest?.membership ?? null, membership, this.founders)
      if (why !== null) this.#violated(`the membership that ${id} has at ${index} ${why}`)
      this.#history.push(entry)
      return
    }
    const known = this.#history.find((other) => other.index === index)
    if (known === undefined)
      this.#violated(`${id} has a membership at ${index}, where other nodes have none`)
    else if (JSON.stringify(known.membership) !== JSON.stringify(membership))
      this.#violated(`${id} has a different membership at ${index} than other nodes`)
  }

  /**
   * Checks that a node that stopped with `REMOVED` is not in any membership from its removal
   * onwards.
   */
  #checkRemovals(): void {
    for (const [id, index] of this.#gone) {
      // Look up the membership in effect at this index. A node that restarted from a snapshot
      // cannot report the exact index of its removal.
      const then = this.#history.findLast((entry) => entry.index <= index)
      const since = this.#history.filter((entry) => entry === then || entry.index > index)
      const isUnknown = index > this.#appliedIndex
      if (
        isUnknown ||
        since.some(({ membership }) => membership.peers.some((peer) => peer.id === id))
      )
        this.#violated(`${id} stopped as removed at ${index}, but is still a member`)
    }
  }

  #checkSnapshot({ id, disk }: Life): void {
    const { snapshotIndex, snapshotMembership } = disk
    const then = this.#history.findLast(({ index }) => index <= snapshotIndex)
    if (
      then !== undefined &&
      JSON.stringify(then.membership) !== JSON.stringify(snapshotMembership)
    )
      this.#violated(`the snapshot of ${id} at ${snapshotIndex} has a different membership`)
  }
}

/**
 * Returns the reason why `next` cannot follow `previous`, or null if the transition is valid (§6;
 * thesis 4.1 and 4.3).
 */
export function whyInvalid(
  previous: Membership | null,
  next: Membership,
  founders: Membership,
): string | null {
  const wrong = whyMalformed(next)
  if (wrong !== null) return wrong
  const isSame = (a: readonly string[], b: readonly string[]): boolean => a.join() === b.join()
  if (previous === null)
    return isSame(next.voters, founders.voters) ? null : 'is the first, but not the founding one'
  if (!isSame(idsOf(next.removed.slice(0, previous.removed.length)), idsOf(previous.removed)))
    return 'drops a removed member'
  if (previous.outgoing.length > 0) {
    if (next.outgoing.length > 0) return 'is joint, and so is its predecessor'
    return isSame(next.voters, previous.voters) && isSame(next.learners, previous.learners)
      ? null
      : 'ends another change than the one in progress'
  }
  if (next.outgoing.length > 0)
    return isSame(next.outgoing, previous.voters)
      ? null
      : 'is joint with voters that were not in effect'
  const joined = next.voters.filter((id) => !previous.voters.includes(id))
  const left = previous.voters.filter((id) => !next.voters.includes(id))
  return joined.length + left.length <= 1 ? null : 'changes several voters in one step'
}

function idsOf(peers: readonly Peer[]): readonly string[] {
  return peers.map(({ id }) => id)
}

function whyMalformed({ voters, outgoing, learners, peers, removed }: Membership): string | null {
  if (voters.length === 0) return 'has no voters'
  for (const list of [voters, outgoing, learners, peers.map(({ id }) => id)])
    if (list.some((id, at) => at > 0 && id <= (list[at - 1] as string))) return 'is not sorted'
  if (learners.some((id) => voters.includes(id))) return 'has a voter that is also a learner'
  if (removed.some(({ id }) => peers.some((peer) => peer.id === id))) return 'has a removed member'
  const members = new Set([...voters, ...outgoing, ...learners])
  const isComplete = members.size === peers.length && peers.every(({ id }) => members.has(id))
  return isComplete ? null : 'has peers other than its voters and learners'
}
