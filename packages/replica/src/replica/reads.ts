import { RaftError, type ReadOptions } from '@coracle/raft-core'
import { ReplicaError } from '../errors.ts'
import { describeTimeout, type ReplicaDeps } from './tasks.ts'

interface Read {
  readonly options: ReadOptions
  readonly deadlineMs: number
  readonly resolve: () => void
  readonly reject: (reason: unknown) => void
  /** Whether a `node.read()` call is in flight. */
  isRequested: boolean
  lastError: RaftError | null
}

/** Tracks pending reads and retries them until their deadline. */
export class Reads {
  readonly #deps: ReplicaDeps
  readonly #pending = new Set<Read>()

  constructor(deps: ReplicaDeps) {
    this.#deps = deps
  }

  get isIdle(): boolean {
    return this.#pending.size === 0
  }

  /** Resolves when the local state satisfies the requested consistency level. */
  wait(options: ReadOptions): Promise<void> {
    const { environment, timeoutMs } = this.#deps.settings
    const deadlineMs = environment.now() + timeoutMs
    return new Promise((resolve, reject) => {
      const read = { options, deadlineMs, resolve, reject, isRequested: false, lastError: null }
      this.#request(read)
      this.#pending.add(read)
    })
  }

  /** Rejects expired reads and retries failed reads. */
  retry(): void {
    const nowMs = this.#deps.settings.environment.now()
    for (const read of this.#pending)
      if (nowMs >= read.deadlineMs) this.#giveUp(read, describeTimeout(this.#deps))
      else if (!read.isRequested && this.#deps.local.isTrusted) this.#request(read)
  }

  stop(error: Error): void {
    for (const read of this.#pending) this.#reject(read, error)
  }

  #request(read: Read): void {
    const { maxPendingReads } = this.#deps.settings.node
    read.isRequested = true
    this.#deps.node.read(read.options).then(
      () => this.#resolveIfTrusted(read),
      (error: unknown) => {
        if (!(error instanceof RaftError)) return this.#reject(read, error)
        read.isRequested = false
        read.lastError = error
        if (this.#pending.size > maxPendingReads)
          this.#giveUp(read, `${maxPendingReads} reads are already pending: retry later`)
      },
    )
  }

  #giveUp(read: Read, why: string): void {
    const options = read.lastError === null ? {} : { cause: read.lastError }
    this.#reject(read, new ReplicaError('UNAVAILABLE', why, options))
  }

  #resolveIfTrusted(read: Read): void {
    read.isRequested = false
    if (!this.#deps.local.isTrusted) return
    this.#pending.delete(read)
    read.resolve()
  }

  #reject(read: Read, reason: unknown): void {
    this.#pending.delete(read)
    read.reject(reason)
  }
}
