import type { LogIndex, NodeStatus, RaftNode } from '@coracle/raft-core'
import { type Parts, succeeds } from './parts.ts'

const DISK_STALLED = 'this member cannot store its log: its disk hangs, or is full'
const READS_STALLED = 'this member answers no reads: it is too far behind, or its leader is cut off'

/** Whether calls at this member make progress. Heartbeats do not tell, since they need no disk. */
export class Vitals {
  readonly #node: RaftNode
  readonly #parts: Parts
  /** Since when no read has succeeded; null if the last one has. */
  #readingSinceMs: number | null = null
  /** Since when the entry after this one waits for the disk; null if all are durable. */
  #writing: { readonly durableIndex: LogIndex; readonly sinceMs: number } | null = null

  constructor(node: RaftNode, parts: Parts) {
    this.#node = node
    this.#parts = parts
    parts.lifetime.spawn(this.#tryReads())
    parts.lifetime.spawn(this.#watchDisk())
  }

  /** Why a call would fail although there is a leader, or null. */
  findTrouble(status: NodeStatus): string | null {
    if (this.#isDiskStalled(status)) return DISK_STALLED
    return this.#isOverdue(this.#readingSinceMs) ? READS_STALLED : null
  }

  /** A read needs all that a call needs but the disk: a leader, its majority, and the log applied. */
  async #tryReads(): Promise<never> {
    const { settings, lifetime } = this.#parts
    const { environment, stallMs, node } = settings
    for (;;) {
      await lifetime.sleep(this.#readingSinceMs === null ? stallMs / 2 : node.tickMs)
      this.#readingSinceMs ??= environment.now()
      if (await lifetime.wait(() => succeeds(this.#node.read()))) this.#readingSinceMs = null
    }
  }

  async #watchDisk(): Promise<never> {
    const { settings, lifetime } = this.#parts
    for (let wasStalled = false; ;) {
      await lifetime.sleep(settings.stallMs / 4)
      const status = this.#node.status()
      const { durableIndex, lastIndex } = status
      if (durableIndex >= lastIndex) this.#writing = null
      else if (durableIndex !== this.#writing?.durableIndex)
        this.#writing = { durableIndex, sinceMs: settings.environment.now() }
      const isStalled = this.#isDiskStalled(status)
      if (isStalled && !wasStalled)
        settings.log({ level: 'warn', type: 'stalled', message: DISK_STALLED })
      wasStalled = isStalled
    }
  }

  #isDiskStalled({ durableIndex }: NodeStatus): boolean {
    return durableIndex === this.#writing?.durableIndex && this.#isOverdue(this.#writing.sinceMs)
  }

  #isOverdue(sinceMs: number | null): boolean {
    const { environment, stallMs } = this.#parts.settings
    return sinceMs !== null && environment.now() - sinceMs >= stallMs
  }
}
