/** Shutdown and removal operations: `close`, `leave` and `remove`. */
import { type NodeId, RaftError, type RaftNode, type Waiting } from '@coracle/raft-core'
import type { Operations, Member } from './member.ts'
import type { MemberContext } from './context.ts'
import type { Lifetime } from './lifetime.ts'
import type { Supervisor } from './supervisor.ts'

export function shutdownOperations(
  node: RaftNode,
  supervisor: Supervisor,
  { self, lifetime }: MemberContext,
  closing: AbortController,
): Omit<Member, 'node' | keyof Operations> {
  const leave = async (waiting: Waiting = {}): Promise<void> => {
    await supervisor.remove(self, waiting).catch((error: unknown) => {
      // A `REMOVED` error means success: the node applied its own removal and stopped before the
      // leader replied.
      if (!isRemoval(error)) throw error
    })
    lifetime.end(new RaftError('REMOVED', `${self.id} has left the cluster`))
    await lifetime.stopped
  }
  const remove = async (id: NodeId, waiting: Waiting = {}): Promise<void> => {
    if (id === self.id) return await leave(waiting)
    const { peers, removed } = node.status().membership
    const peer = [...peers, ...removed].find((each) => each.id === id)
    if (peer === undefined)
      throw new RaftError('MEMBERSHIP_CHANGE_REFUSED', `no member has the id ${id}`)
    await supervisor.remove(peer, waiting)
  }
  const steps = { resign: () => supervisor.resign(), stop: () => lifetime.end(null) }
  return { remove, leave, ...closeOperations(lifetime, closing, steps) }
}

/**
 * Creates the member's shutdown methods. `close` runs `steps.resign` and then `steps.stop`, which
 * must eventually call `lifetime.end`. `steps.hasFailed` reports a failure that has not reached
 * `lifetime` yet.
 */
export function closeOperations(
  lifetime: Lifetime,
  closing: AbortController,
  steps: { resign(): Promise<void>; stop(): void; hasFailed?(): boolean },
): Pick<Member, 'stopped' | 'retire' | 'close' | typeof Symbol.asyncDispose> {
  let retired: Promise<void> | undefined
  let isReported = false
  const retire = (): Promise<void> => {
    if (retired === undefined) {
      // If the member failed before `close` was called, do not throw that error from `close`. The
      // `stopped` promise already reports it.
      isReported = lifetime.signal.aborted || steps.hasFailed?.() === true
      retired = steps.resign().catch((error: Error) => lifetime.end(error))
      closing.abort(new RaftError('STOPPED', 'the member is closing'))
    }
    return retired
  }
  const close = async (): Promise<void> => {
    await retire()
    steps.stop()
    const failure = await lifetime.stopped
    if (isReported || failure === null || isRemoval(failure)) return
    isReported = true
    throw failure
  }
  return { stopped: lifetime.stopped, retire, close, [Symbol.asyncDispose]: close }
}

export function isRemoval(error: unknown): boolean {
  return error instanceof RaftError && error.code === 'REMOVED'
}
