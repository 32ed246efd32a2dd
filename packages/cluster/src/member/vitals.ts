import type { LogIndex, NodeStatus, RaftNode } from '@coracle/raft-core'
import { type Parts, succeeds } from './parts.ts'

const DISK_STALLED = 'this member cannot store its log: its disk hangs, or is full'
const COMMITS_STALLED =
  'writes are not being committed: a majority of voters cannot persist entries'
const READS_STALLED = 'this member answers no reads: it is too far behind, or its leader is cut off'

/** An index that lags behind the last log index, and when it last advanced. */
interface Standstill {
  readonly index: LogIndex
  readonly sinceMs: number
}

/**
 * Checks that reads and writes make progress. Heartbeats are insufficient, because they involve no
 * disk I/O.
 */
export class Vitals {
  readonly #node: RaftNode
  readonly #parts: Parts
  /** Start time of the pending or failing probe read. Null after a successful read. */
  #readingSinceMs: number | null = null
  #durable: Standstill | null = null
  #committed: Standstill | null = null

  constructor(node: RaftNode, parts: Parts) {
    this.#node = node
    this.#parts = parts
    parts.lifetime.spawn(this.#tryReads())
    parts.lifetime.spawn(this.#watchWrites())
  }

  /** Returns the reason why requests would fail despite a known leader, or null. */
  findTrouble(status: NodeStatus): string | null {
    if (this.#isStalled(this.#durable, status.durableIndex)) return DISK_STALLED
    if (this.#isStalled(this.#committed, status.commitIndex)) return COMMITS_STALLED
    return this.#isOverdue(this.#readingSinceMs) ? READS_STALLED : null
  }

  /**
   * A linearizable read exercises everything except the disks: the leader, its quorum and the apply
   * loop.
   */
  async #tryReads(): Promise<never> {
    const { settings, lifetime } = this.#parts
    const { environment, stallMs, node } = settings
    for (;;) {
      await lifetime.sleep(this.#readingSinceMs === null ? stallMs / 2 : node.tickMs)
      this.#readingSinceMs ??= environment.now()
      if (await lifetime.wait(() => succeeds(this.#node.read()))) this.#readingSinceMs = null
    }
  }

  async #watchWrites(): Promise<never> {
    const { settings, lifetime } = this.#parts
    for (let wasStalled = false; ;) {
      await lifetime.sleep(settings.stallMs / 4)
      const { durableIndex, commitIndex, lastIndex } = this.#node.status()
      const follow = (known: Standstill | null, index: LogIndex): Standstill | null => {
        if (index >= lastIndex) return null
        return index === known?.index ? known : { index, sinceMs: settings.environment.now() }
      }
      this.#durable = follow(this.#durable, durableIndex)
      this.#committed = follow(this.#committed, commitIndex)
      const isStalled = this.#isStalled(this.#durable, durableIndex)
      if (isStalled && !wasStalled)
        settings.log({ level: 'warn', type: 'stalled', message: DISK_STALLED })
      wasStalled = isStalled
    }
  }

  #isStalled(known: Standstill | null, index: LogIndex): boolean {
    return index === known?.index && this.#isOverdue(known.sinceMs)
  }

  #isOverdue(sinceMs: number | null): boolean {
    const { environment, stallMs } = this.#parts.settings
    return sinceMs !== null && environment.now() - sinceMs >= stallMs
  }
}
