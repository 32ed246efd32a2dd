import { RaftError, type RaftNode, type ReadOptions } from '@coracle/raft-core'
import { ReplicaError } from '../errors.ts'
import type { Settings } from '../options.ts'

interface Read {
  readonly options: ReadOptions
  readonly deadlineMs: number
  readonly resolve: () => void
  readonly reject: (reason: unknown) => void
  /** The node has not settled the last attempt. */
  isRequested: boolean
  lastError: RaftError | null
}

/** The reads that wait for the node. They are retried until their deadline, as calls are. */
export class Reads {
  readonly #node: RaftNode
  readonly #settings: Settings
  readonly #pending = new Set<Read>()

  constructor(node: RaftNode, settings: Settings) {
    this.#node = node
    this.#settings = settings
  }

  get isIdle(): boolean {
    return this.#pending.size === 0
  }

  /** Resolves when the local state is as recent as the options ask. */
  wait(options: ReadOptions): Promise<void> {
    const { environment, timeoutMs } = this.#settings
    const deadlineMs = environment.now() + timeoutMs
    return new Promise((resolve, reject) => {
      const read = { options, deadlineMs, resolve, reject, isRequested: false, lastError: null }
      this.#request(read)
      this.#pending.add(read)
    })
  }

  /** Gives up reads after their deadline, and repeats those that have failed. */
  retry(): void {
    const { environment, timeoutMs } = this.#settings
    const nowMs = environment.now()
    for (const read of this.#pending)
      if (nowMs >= read.deadlineMs) this.#giveUp(read, `no majority replied within ${timeoutMs} ms`)
      else if (!read.isRequested) this.#request(read)
  }

  stop(error: Error): void {
    for (const read of this.#pending) this.#reject(read, error)
  }

  #request(read: Read): void {
    const { maxPendingReads } = this.#settings.node
    read.isRequested = true
    this.#node.read(read.options).then(
      () => this.#resolve(read),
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

  #resolve(read: Read): void {
    this.#pending.delete(read)
    read.resolve()
  }

  #reject(read: Read, reason: unknown): void {
    this.#pending.delete(read)
    read.reject(reason)
  }
}
