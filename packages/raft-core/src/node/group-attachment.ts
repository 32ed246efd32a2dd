import type { ActivityListener, GroupContext } from '../contracts/group-context.ts'
import type { NodeOptions } from '../options.ts'
import type { Environment } from '../platform/environment.ts'
import type { Raft } from '../protocol/raft.ts'
import type { BackupOptions } from './requests.ts'
import type { Lifetime } from './scheduling/lifetime.ts'
import type { Scheduler } from './scheduling/scheduler.ts'
import type { Ticker } from './scheduling/ticker.ts'
import type { Snapshots } from './snapshots/snapshots.ts'
import type { ProgressWarnings } from './warnings/progress-warnings.ts'

interface Dependencies {
  readonly raft: Raft
  readonly options: NodeOptions
  readonly environment: Environment
  readonly lifetime: Lifetime
  readonly scheduler: Scheduler
  readonly ticker: Ticker
  readonly snapshots: Snapshots
  readonly progress: ProgressWarnings
  readonly loop: {
    readonly isOpen: boolean
    readonly hasRequests: boolean
    readonly backupNeedsTicks: boolean
    confirmLog(): void
    releaseMemory(): void
    backup(options: BackupOptions): AsyncIterable<Uint8Array>
    close(options: { readonly handOver: boolean }): Promise<void>
  }
}

/** Attaches a node to the shared transport that carries its group, which pauses the node while it is idle. */
export class GroupAttachment {
  readonly activity: ActivityListener
  /** Whether the node's timers are stopped. */
  isPaused = false
  readonly #parts: Dependencies

  constructor(group: GroupContext, parts: Dependencies) {
    const { raft, options, environment, lifetime, scheduler, snapshots, loop } = parts
    this.#parts = parts
    this.activity = group.attach({
      ...raft.idleQueries,
      raft,
      options,
      isQuiet: () => this.#isQuiet(),
      snapshotFailure: () => snapshots.failure,
      setResponsive(isResponsive) {
        raft.passIdleTime(environment.now())
        raft.setResponsive(isResponsive)
      },
      suspendProbation: () => raft.suspendProbation(),
      seekLeader: () => scheduler.enqueue(() => raft.seekLeader()),
      stopTimers: () => this.#setPaused(true),
      startTimers: () => this.#setPaused(false),
      backup: (waiting) => loop.backup(waiting),
      close: () => loop.close({ handOver: false }),
      stop: (cause) => lifetime.end({ cause }),
    })
  }

  #isQuiet(): boolean {
    const { raft, scheduler, snapshots, loop } = this.#parts
    if (loop.hasRequests || !loop.isOpen || !scheduler.isIdle) return false
    // A snapshot in progress may be blocked by the same disk.
    if (raft.idleQueries.isBlocked()) return true
    return !loop.backupNeedsTicks && snapshots.isIdle && (raft.leader === null || raft.isIdle)
  }

  #setPaused(isPaused: boolean): void {
    const { raft, environment, lifetime, ticker, progress, loop } = this.#parts
    if (lifetime.isOver) return
    this.isPaused = isPaused
    progress.setPaused(isPaused)
    raft.passIdleTime(environment.now())
    if (!isPaused) return ticker.start()
    ticker.stop()
    loop.confirmLog()
    loop.releaseMemory()
  }
}
