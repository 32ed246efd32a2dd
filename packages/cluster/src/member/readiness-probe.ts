import type { LogIndex, NodeStatus, RaftNode } from '@coracle/raft-core'
import { type MemberContext, succeeds } from './context.ts'

const DISK_STALLED = 'this member cannot write its log: its disk is unresponsive or full'
const APPLY_STALLED =
  'this member is not applying committed entries: its state machine is blocked, or its disk is unresponsive'
const RESTORING = "this member is restoring its state from the leader's snapshot"
const COMMITS_STALLED =
  'writes are not being committed: a majority of voters cannot persist entries'
const READS_STALLED =
  'this member cannot serve reads: it is too far behind, or the leader has lost its quorum'

/** A log index that has stopped advancing, and the time at which it stopped. */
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
  #applied: Stall | null = null

  constructor(node: RaftNode, context: MemberContext) {
    this.#node = node
    this.#context = context
    context.lifetime.spawn(this.#tryReads())
    context.lifetime.spawn(this.#watchWrites())
  }

  /** Returns a warning if disk writes, the state machine, commits or reads have stalled, otherwise null. */
  findTrouble(status: NodeStatus): string | null {
    const local = this.#findLocalStall(status)
    if (local !== null) return local
    if (this.#isStalled(this.#committed, status.commitIndex)) return COMMITS_STALLED
    return this.#isOverdue(this.#readingSinceMs) ? READS_STALLED : null
  }

  #findLocalStall({ durableIndex, appliedIndex, isRestoring }: NodeStatus): string | null {
    if (this.#isStalled(this.#durable, durableIndex)) return DISK_STALLED
    if (!this.#isStalled(this.#applied, appliedIndex)) return null
    return isRestoring ? RESTORING : APPLY_STALLED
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
    for (let logged: string | null = null; ;) {
      await lifetime.sleep(settings.stallMs / 4)
      const status = this.#node.status()
      const { durableIndex, commitIndex, appliedIndex, lastIndex } = status
      const follow = (known: Stall | null, index: LogIndex, target: LogIndex): Stall | null => {
        if (index >= target) return null
        return index === known?.index ? known : { index, sinceMs: settings.environment.now() }
      }
      this.#durable = follow(this.#durable, durableIndex, lastIndex)
      this.#committed = follow(this.#committed, commitIndex, lastIndex)
      this.#applied = follow(this.#applied, appliedIndex, Math.min(commitIndex, durableIndex))
      const message = this.#findLocalStall(status)
      if (message !== null && message !== logged)
        settings.log(
          message === RESTORING
            ? { level: 'info', type: 'restoring', message }
            : { level: 'warn', type: 'stalled', message },
        )
      logged = message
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
