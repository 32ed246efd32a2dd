/**
 * Lets a store's pending calls finish when it closes. The node waits for the requests that it has, but
 * some calls reach it late or twice, and reads load their results after it has responded.
 */
import { type Environment, RaftError, type RaftNode } from '@coracle/raft-core'
import { runAfter, type UnloadContext } from '@coracle/raft-core/internal'

interface Parts {
  readonly node: Pick<RaftNode, 'status'>
  readonly environment: Environment
  readonly electionTimeoutMs: number
  /** False if the clock may stand still. */
  readonly waitsOnClose: boolean
  readonly unloading?: UnloadContext | undefined
}

export class PendingCalls {
  isClosing = false
  readonly #parts: Parts
  /** The calls that may still send a request to the node. */
  #unsent = 0
  /** The calls whose work can outlast the node's request. */
  #loading = 0
  #onProgress: (() => void) | null = null

  constructor(parts: Parts) {
    this.#parts = parts
  }

  get isIdle(): boolean {
    return this.#unsent + this.#loading === 0
  }

  /** Rejects a new call once the store is closing. */
  checkOpen(): void {
    if (!this.isClosing) return
    const message = 'the store is closed, so the call had no effect'
    throw this.#parts.unloading?.error ?? new RaftError('STOPPED', message, { reason: 'no-effect' })
  }

  /** Counts a call that loads results, until `leave`. Unlike `track`, it needs no promise. */
  enter(): void {
    this.#loading += 1
  }

  readonly leave = (): void => {
    this.#loading -= 1
    this.#onProgress?.()
  }

  /** Counts a call that loads results. */
  track<Value>(call: Promise<Value>): Promise<Value> {
    this.enter()
    call.then(this.leave, this.leave)
    return call
  }

  /** Counts a call for which the node must stay open. */
  trackUnsent<Value>(call: Promise<Value>): Promise<Value> {
    const leave = (): void => {
      this.#unsent -= 1
      this.#onProgress?.()
    }
    this.#unsent += 1
    call.then(leave, leave)
    return call
  }

  /** Rejects new calls, and runs `closeNode`, which can take an election timeout. The waits around it add at most one more. */
  async close(closeNode: () => PromiseLike<void>): Promise<void> {
    const { node, environment, electionTimeoutMs } = this.#parts
    const deadlineMs = environment.now() + electionTimeoutMs
    this.isClosing = true
    // The node's own requests do not count, because waiting for them would delay a leadership transfer.
    if (this.#unsent > 0 && expectsLeader(node))
      await this.#waitUntil(() => this.#unsent === 0, deadlineMs)
    await closeNode()
    await this.#waitUntil(() => this.#loading === 0, deadlineMs)
  }

  async #waitUntil(isDone: () => boolean, deadlineMs: number): Promise<void> {
    const { environment, waitsOnClose } = this.#parts
    const leftMs = deadlineMs - environment.now()
    if (!waitsOnClose || leftMs <= 0 || isDone()) return
    await new Promise<void>((resolve) => {
      const cancelTimer = runAfter(environment, leftMs, resolve)
      this.#onProgress = () => {
        if (!isDone()) return
        cancelTimer()
        resolve()
      }
    })
    this.#onProgress = null
  }
}

/** A sole voter is about to lead. */
function expectsLeader(node: Parts['node']): boolean {
  const { id, leader, membership } = node.status()
  return leader !== null || (membership.voters.length === 1 && membership.voters[0] === id)
}
