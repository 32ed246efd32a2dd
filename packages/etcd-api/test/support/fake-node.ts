/**
 * A fake RaftNode that applies proposals directly to the state machine. Tests can delay proposals
 * or make them fail.
 */
import type {
  Applied,
  Membership,
  NodeId,
  NodeStatus,
  StateMachine,
  Waiting,
} from '@coracle/raft-core'
import type { KvResult } from '@coracle/kv-state-machine'
import type { EtcdNode } from '../../src/index.ts'

export interface FakeNode extends EtcdNode {
  /** The proposed commands, in order. */
  readonly commands: readonly Uint8Array[]
  /** The number of proposals and reads that `hold` is blocking. */
  readonly held: number
  /** Blocks all proposals and reads until `release` is called. */
  hold(): void
  /** Unblocks proposals and reads. If `error` is given, the blocked requests fail with it. */
  release(error?: Error): void
  /** All later proposals and reads fail with this error. */
  failWith(error: Error): void
  /** Resolves when `count` proposals and reads are blocked. */
  holding(count: number): Promise<void>
  changeStatus(change: Partial<NodeStatus>): void
  /** Makes every `watch()` iterator throw this error. */
  failWatches(error: Error): void
  /** The implementation of `transferLeadership`, which tests can replace. */
  onTransfer: (to: NodeId | undefined) => Promise<void>
}

export function fakeNode(
  stateMachine: StateMachine<KvResult>,
  id: NodeId,
  membership: Membership,
): FakeNode {
  return new Fake(stateMachine, id, membership)
}

class Fake implements FakeNode {
  readonly commands: Uint8Array[] = []
  readonly #stateMachine: StateMachine<KvResult>
  #status: NodeStatus
  #mode: 'answer' | 'hold' | Error = 'answer'
  #watchError: Error | null = null
  readonly #listeners = new Set<() => void>()
  readonly #held = new Set<(error?: Error) => void>()
  readonly #holders = new Set<() => void>()

  constructor(stateMachine: StateMachine<KvResult>, id: NodeId, membership: Membership) {
    this.#stateMachine = stateMachine
    this.#status = {
      id,
      role: 'leader',
      term: 2,
      leader: id,
      firstIndex: 1,
      lastIndex: 3,
      lastTerm: 2,
      commitIndex: 3,
      appliedIndex: 3,
      appliedTerm: 2,
      durableIndex: 3,
      snapshotIndex: 0,
      membership,
      membershipIndex: 1,
      removed: false,
      peers: [],
    }
  }

  async propose(data: Uint8Array): Promise<Applied<KvResult>> {
    this.commands.push(data)
    await this.#obstacle()
    const index = this.#status.lastIndex + 1
    const { term } = this.#status
    this.#status = { ...this.#status, lastIndex: index, commitIndex: index, appliedIndex: index }
    const [result] = await this.#stateMachine.apply([{ index, term, data }])
    if (result === undefined) throw new Error('the state machine gave no result')
    return { index, term, result }
  }

  async read(): Promise<number> {
    await this.#obstacle()
    return this.#status.appliedIndex
  }

  async #obstacle(): Promise<void> {
    if (this.#mode instanceof Error) throw this.#mode
    if (this.#mode === 'answer') return
    await new Promise<void>((resolve, reject) => {
      this.#held.add((error) => (error === undefined ? resolve() : reject(error)))
      for (const check of this.#holders) check()
    })
  }

  get held(): number {
    return this.#held.size
  }

  release(error?: Error): void {
    this.#mode = 'answer'
    for (const settle of this.#held) settle(error)
    this.#held.clear()
  }

  hold(): void {
    this.#mode = 'hold'
  }

  failWith(error: Error): void {
    this.#mode = error
  }

  holding(count: number): Promise<void> {
    return new Promise((resolve) => {
      const check = (): void => {
        if (this.held !== count) return
        this.#holders.delete(check)
        resolve()
      }
      this.#holders.add(check)
      check()
    })
  }

  changeStatus(change: Partial<NodeStatus>): void {
    this.#status = { ...this.#status, ...change }
    for (const listener of this.#listeners) listener()
  }

  failWatches(error: Error): void {
    this.#watchError = error
    for (const listener of this.#listeners) listener()
  }

  status(): NodeStatus {
    return this.#status
  }

  async *watch({ signal }: Waiting = {}): AsyncGenerator<NodeStatus> {
    let wake = (): void => {}
    const listener = (): void => wake()
    this.#listeners.add(listener)
    signal?.addEventListener('abort', listener)
    try {
      for (;;) {
        const shown = this.#status
        yield shown
        if (signal?.aborted) return
        if (this.#watchError !== null) throw this.#watchError
        if (shown === this.#status) {
          await new Promise<void>((resolve) => {
            wake = resolve
          })
        }
      }
    } finally {
      this.#listeners.delete(listener)
    }
  }

  changeMembership(): Promise<Membership> {
    return Promise.reject(new Error('the fake does not support membership changes'))
  }

  onTransfer: (to: NodeId | undefined) => Promise<void> = () =>
    Promise.reject(new Error('the fake does not support leadership transfer'))

  transferLeadership(to?: NodeId): Promise<void> {
    return this.onTransfer(to)
  }
}
