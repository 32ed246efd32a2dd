import type { LogIndex, NodeStatus, RaftNode } from '@coracle/raft-core'
import { type MemberContext, succeeds } from './context.ts'

const DISK_STALLED = 'this member cannot write its log: its disk is unresponsive or full'
const COMMITS_STALLED =
  'writes are not being committed: a majority of voters cannot persist entries'
const READS_STALLED =
  'this member cannot serve reads: it is too far behind, or the leader has lost its quorum'

/** A durable index or commit index that has stopped advancing, and the time at which it stopped. */
interface Stall {
  readonly index: LogIndex
  readonly sinceMs: number
}

/**
 * Checks that reads and writes make progress. Heartbeats cannot show this, because they continue
 * even if a disk hangs.
 */
export class ReadinessProbe {
  readonly #node: RaftNode
  readonly #context: MemberContext
  /**
   * The start time of the first health-check read that has not succeeded. Reset to null when a read
   * succeeds.
   */
  #readingSinceMs: number | null = null
  #durable: Stall | null = null
  #committed: Stall | null = null

  constructor(node: RaftNode, context: MemberContext) {
    this.#node = node
    this.#context = context
    context.lifetime.spawn(this.#tryReads())
    context.lifetime.spawn(this.#watchWrites())
  }

  /** Returns a warning if disk writes, commits or reads have stalled, otherwise null. */
  findTrouble(status: NodeStatus): string | null {
    if (this.#isStalled(this.#durable, status.durableIndex)) return DISK_STALLED
    if (this.#isStalled(this.#committed, status.commitIndex)) return COMMITS_STALLED
    return this.#isOverdue(this.#readingSinceMs) ? READS_STALLED : null
  }

  /**
   * Performs a linearizable read periodically. Success shows that the leader is reachable and has a
   * quorum, and that this node is applying entries.
   */
  async #tryReads(): Promise<never> {
    const { settings, lifetime } = this.#context
    const { environment, stallMs, node } = settings
    for (;;) {
      await lifetime.sleep(this.#readingSinceMs === null ? stallMs / 2 : node.tickMs)
      this.#readingSinceMs ??= environment.now()
      if (await lifetime.wait(() => succeeds(this.#node.read()))) this.#readingSinceMs = null
    }
  }

  async #watchWrites(): Promise<never> {
    const { settings, lifetime } = this.#context
    for (let wasStalled = false; ;) {
      await lifetime.sleep(settings.stallMs / 4)
      const { durableIndex, commitIndex, lastIndex } = this.#node.status()
      const follow = (known: Stall | null, index: LogIndex): Stall | null => {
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

  #isStalled(known: Stall | null, index: LogIndex): boolean {
    return index === known?.index && this.#isOverdue(known.sinceMs)
  }

  #isOverdue(sinceMs: number | null): boolean {
    const { environment, stallMs } = this.#context.settings
    return sinceMs !== null && environment.now() - sinceMs >= stallMs
  }
}
