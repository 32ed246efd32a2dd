import { RaftError } from '../errors.ts'

interface Failure {
  readonly cause: unknown
}

/**
 * The end of a node: disposed, removed, or failed. A failed node stops at once (fail-stop: a node
 * that cannot trust its disk or its state does nothing more). Storage and transport must exist
 * until the work in progress has ended.
 */
export class Lifetime {
  /** Resolves when the node has stopped: with the reason, or with null if it was disposed. */
  readonly stopped: Promise<Error | null>
  #resolveStopped: (cause: Error | null) => void = () => {}
  readonly #onEnd: (refusal: RaftError) => void
  readonly #onFailure: (cause: unknown) => void
  readonly #abort = new AbortController()
  readonly #background = new Set<Promise<unknown>>()
  #isOver = false
  #failure: Failure | null = null

  constructor(on: {
    /** Called once, with the error for all pending callers. */
    readonly end: (refusal: RaftError) => void
    /** Called before `end` if the node has failed. */
    readonly failure: (cause: unknown) => void
  }) {
    this.#onEnd = on.end
    this.#onFailure = on.failure
    this.stopped = new Promise((resolve) => {
      this.#resolveStopped = resolve
    })
  }

  get isOver(): boolean {
    return this.#isOver
  }

  /** Aborted when the node stops. */
  get signal(): AbortSignal {
    return this.#abort.signal
  }

  /** The error for calls after the end of the node. */
  refusal(): RaftError {
    return this.#failure === null
      ? new RaftError('STOPPED', 'the node was disposed')
      : new RaftError('STOPPED', 'the node has stopped', this.#failure)
  }

  /**
   * Runs work in the background. This is the only place that does so: if the work fails, the node
   * fails.
   */
  spawn(work: Promise<unknown>): void {
    const watched = work
      .catch((error: unknown) => this.fail(error))
      .finally(() => this.#background.delete(watched))
    this.#background.add(watched)
  }

  /** Resolves when all background work has ended. */
  async settled(): Promise<void> {
    while (this.#background.size > 0) await Promise.allSettled(this.#background)
  }

  fail(cause: unknown): void {
    if (this.#isOver) return
    try {
      this.#onFailure(cause)
    } catch (again) {
      // The trace throws, which may well be why the node fails.
      this.end({ cause: new AggregateError([cause, again], `the trace threw ${String(again)}`) })
    }
    this.end({ cause })
  }

  /**
   * Ends the node because of `failure`, or, if null, because it is disposed. Only the first call
   * counts.
   */
  end(failure: Failure | null): void {
    if (this.#isOver) return
    this.#isOver = true
    this.#failure = failure
    const refusal = this.refusal()
    this.#abort.abort(refusal)
    this.#onEnd(refusal)
    this.#resolveStopped(failure === null ? null : errorOf(failure))
  }
}

function errorOf({ cause }: Failure): Error {
  return cause instanceof Error ? cause : new Error(String(cause))
}
