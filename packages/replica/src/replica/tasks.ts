import { type Applied, RaftError, type RaftNode, type Waiting } from '@coracle/raft-core'
import { encode } from '../codec/encode.ts'
import type { LocalResult, LocalState } from '../local/local-state.ts'
import type { Settings } from '../options.ts'
import type { Entry } from '../state/entries.ts'

/** What the background work of a replica uses. */
export interface Parts {
  readonly node: RaftNode<LocalResult>
  readonly local: LocalState
  readonly settings: Settings
  readonly tasks: Tasks
}

/** The least pause between tasks that encode the state, in election timeouts. */
export const PAUSE_TIMEOUTS = 5

/**
 * The work that no caller asks for. Each task is derived from the state at every tick of the node,
 * so one that fails or is lost with its leader is simply due again.
 */
export class Tasks {
  readonly #settings: Settings
  readonly #fail: (error: Error) => void
  /** When each task may start again; infinite while it runs. */
  readonly #blockedUntilMs = new Map<string, number>()

  constructor(settings: Settings, fail: (error: Error) => void) {
    this.#settings = settings
    this.#fail = fail
  }

  /** Does nothing while a task of this name runs, or for `pauseMs` after its end. */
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
  { node }: Parts,
  entry: Entry,
  { signal }: Waiting = {},
): Promise<Applied<LocalResult>> {
  return node.propose(encode(entry, 'entry'), signal && { signal })
}

/** Why a call or a read has not ended in time. */
export function describeTimeout({ local, settings: { timeoutMs } }: Parts): string {
  if (local.isTrusted) return `no majority replied within ${timeoutMs} ms`
  const { format } = local.interpreter.replicated
  const when = format === 1 ? ', which needs this release of the library on all members' : ''
  return `this replica has diverged, and has not healed within ${timeoutMs} ms${when}`
}
