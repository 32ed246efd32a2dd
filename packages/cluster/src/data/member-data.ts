import {
  bootstrapMembership,
  type ClusterId,
  type DurableStateMachine,
  type Environment,
  type LogIndex,
  type Membership,
  type NodeId,
  type Owner,
  type Position,
  RaftError,
  type SnapshotMeta,
  type StateMachine,
  type Storage,
  type Stored,
  type Term,
} from '@coracle/raft-core'
import { decodeMembership } from '@coracle/raft-core/codec'
import { mayBeSameCluster } from '../protocol/identity.ts'

type Machine<Result> = StateMachine<Result> | DurableStateMachine<Result>

/**
 * The storage of a member, which is loaded before its node starts. It follows what the node writes,
 * and so knows what the status of the node leaves out.
 */
export class MemberData {
  /** The member has never voted, and has no entry. */
  readonly isEmpty: boolean
  /** The storage for the node, which expects to be the first to load it. */
  readonly storage: Storage
  /** The end of the log. */
  last: Position
  readonly #stored: Stored
  #owner: Owner | null
  #snapshot: SnapshotMeta | null

  static async load(storage: Storage): Promise<MemberData> {
    return new MemberData(storage, await storage.load())
  }

  private constructor(storage: Storage, stored: Stored) {
    const { hardState, lastIndex, snapshot, termRuns, compacted, owner } = stored
    this.isEmpty = hardState.term === 0 && lastIndex === 0 && snapshot === null
    if (owner === undefined || (owner === null && !this.isEmpty))
      throw new TypeError('the storage does not record its owner, which holds the id of the member')
    this.#stored = stored
    this.#owner = owner
    this.#snapshot = snapshot
    this.last = { term: termRuns.at(-1)?.term ?? compacted.term, index: lastIndex }
    this.storage = {
      load: async () => ({ ...stored, owner: this.#owner }),
      append: (batch) => {
        this.#owner = batch.owner ?? this.#owner
        const { term, index } = batch.entries.at(-1) ?? batch.reset ?? this.last
        this.last = { term, index }
        return storage.append(batch)
      },
      entries: storage.entries.bind(storage),
      compact: storage.compact.bind(storage),
      writeSnapshot: storage.writeSnapshot.bind(storage),
      dropUnfinished: storage.dropUnfinished.bind(storage),
      readSnapshot: storage.readSnapshot.bind(storage),
      [Symbol.asyncDispose]: () => storage[Symbol.asyncDispose](),
    }
  }

  /**
   * The id of the member. An empty storage gets a random one: so a member that lost its disk is a
   * new member, never a voter that forgot its votes and entries (thesis 3.8).
   */
  async identify(environment: Environment): Promise<NodeId> {
    if (this.#owner !== null) return this.#owner.node
    const owner = { node: drawId(environment), cluster: null }
    // Durable before a peer learns it: the founding membership may list it as a voter.
    await this.storage.append({ reset: null, entries: [], hardState: null, owner })
    return owner.node
  }

  /** The id of the cluster, which holds once the second entry is committed. */
  findClusterId(commitIndex: LogIndex): ClusterId | undefined {
    return commitIndex < 2 ? undefined : (this.#owner?.cluster ?? undefined)
  }

  /**
   * A durable state machine keeps the newest snapshot, and with it perhaps the only membership.
   * Returns the state machine for the node, which expects to be the first to load that. Rejects with
   * `WRONG_STORAGE` if a backup was restored into the storage, and the state machine is not empty.
   */
  async loadSnapshot<Result>(
    machine: Machine<Result>,
    signal: AbortSignal,
  ): Promise<Machine<Result>> {
    if (!('persist' in machine)) return machine
    const own = await machine.loadSnapshot({ signal })
    const stored = this.#stored.snapshot
    if (own !== null && stored !== null && !mayBeSameCluster(own.membership, stored.membership))
      throw new RaftError(
        'WRONG_STORAGE',
        'the state machine has the state of another cluster than the storage, and both are unchanged: ' +
          'after restoring a backup, start with an empty state machine',
      )
    if ((own?.position.index ?? 0) > (this.#snapshot?.position.index ?? 0)) this.#snapshot = own
    const snapshotBase = machine.snapshotBase?.bind(machine)
    return {
      loadSnapshot: async () => own,
      apply: machine.apply.bind(machine),
      persist: machine.persist.bind(machine),
      readSnapshot: machine.readSnapshot.bind(machine),
      writeSnapshot: machine.writeSnapshot.bind(machine),
      adopt: machine.adopt.bind(machine),
      ...(snapshotBase === undefined ? {} : { snapshotBase }),
    }
  }

  /** What was known when the member stopped. */
  get atStart(): {
    readonly membership: Membership
    readonly membershipIndex: LogIndex
    readonly commitIndex: LogIndex
  } {
    const snapshotIndex = this.#snapshot?.position.index ?? 0
    const commitIndex = Math.max(this.#stored.hardState.commitIndex, snapshotIndex)
    const entry = this.#stored.memberships.at(-1)
    if (entry !== undefined && entry.index > snapshotIndex)
      return { membership: decodeMembership(entry.data), membershipIndex: entry.index, commitIndex }
    const { membership = bootstrapMembership([]), membershipIndex = 0 } = this.#snapshot ?? {}
    return { membership, membershipIndex, commitIndex }
  }

  /**
   * If the membership is that of a recovery, where the log had ended before it; otherwise null. Only a
   * recovery begins a term with a membership: a leader begins with an empty entry (§8).
   */
  get recoveredAt(): Position | null {
    const { termRuns, compacted } = this.#stored
    const termAt = (index: LogIndex): Term =>
      termRuns.findLast(({ from }) => from <= index)?.term ?? compacted.term
    const index = this.atStart.membershipIndex - 1
    if (index < Math.max(1, compacted.index) || termAt(index) === termAt(index + 1)) return null
    return { term: termAt(index), index }
  }
}

/** 16 hexadecimal digits from 1 to f, which is also a valid member id of etcd. */
export function drawId(environment: Environment): NodeId {
  const digit = (): string => (1 + Math.floor(environment.random() * 15)).toString(16)
  return Array.from({ length: 16 }, digit).join('')
}
