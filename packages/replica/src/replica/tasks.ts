import { type Applied, type Peer, RaftError, type RaftNode, type Waiting } from '@coracle/raft-core'
import { encode } from '../codec/encode.ts'
import type { LocalResult, LocalState } from '../local/local-state.ts'
import type { Settings } from '../options.ts'
import type { Entry } from '../state/entries.ts'

/** Dependencies shared by a replica's background tasks. */
export interface ReplicaDeps {
  readonly node: RaftNode<LocalResult>
  readonly local: LocalState
  readonly settings: Settings
  readonly tasks: Tasks
}

/**
 * Wait at least 5 election timeouts between runs of an expensive background task, such as a
 * consistency check.
 */
export const PAUSE_TIMEOUTS = 5

/**
 * Runs named background tasks, allowing one instance of each task at a time. Callers retry failed
 * tasks by calling `start()` on every Raft tick.
 */
export class Tasks {
  readonly #settings: Settings
  readonly #fail: (error: Error) => void
  /** Earliest next start time for each task. Infinity while the task is running. */
  readonly #blockedUntilMs = new Map<string, number>()

  constructor(settings: Settings, fail: (error: Error) => void) {
    this.#settings = settings
    this.#fail = fail
  }

  /**
   * Starts a task, unless a task with the same name is running or finished less than `pauseMs` ago.
   */
  start(name: string, pauseMs: number, task: () => Promise<unknown>): void {
    const { environment } = this.#settings
    if (environment.now() < (this.#blockedUntilMs.get(name) ?? -Infinity)) return
    this.#blockedUntilMs.set(name, Infinity)
    task()
      .finally(() => this.#blockedUntilMs.set(name, environment.now() + pauseMs))
      .catch((error: Error) => {
        if (!(error instanceof RaftError)) this.#fail(error)
      })
  }
}

export function propose(
  { node }: ReplicaDeps,
  entry: Entry,
  { signal }: Waiting = {},
): Promise<Applied<LocalResult>> {
  return node.propose(encode(entry, 'entry'), signal && { signal })
}

/**
 * A `catch` handler that ignores a `RaftError` and rethrows any other error. Use it for operations
 * that will be retried later.
 */
export function ignoreRaftError(error: unknown): void {
  if (!(error instanceof RaftError)) throw error
}

export function formatPeers(peers: readonly Peer[]): string {
  return peers.map(({ id, address }) => `${address} (${id})`).join(', ')
}

/** Describes why a call or read timed out. */
export function describeTimeout({ local, settings: { timeoutMs } }: ReplicaDeps): string {
  if (local.isTrusted) return `no majority replied within ${timeoutMs} ms`
  const { format } = local.interpreter.replicated
  const when = format === 1 ? '; repair requires this library release on all members' : ''
  return `this replica has diverged and was not repaired within ${timeoutMs} ms${when}`
}
