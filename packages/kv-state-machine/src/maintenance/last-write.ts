/**
 * Saves the time of the last write in the replicated state. A store that is stopped or unloaded forgets
 * the age of its history. At its quota, it would then reject writes for another retention period.
 */
import type { Environment, RaftNode } from '@coracle/raft-core'
import { runAfter, type UnloadContext } from '@coracle/raft-core/internal'
import { encodeRecordCommand } from '../cluster/record-codec.ts'
import type { KvStateMachine } from '../machine/contract.ts'

/** The writes of this period share one log entry. It is short, so that a group is usually still awake. */
const DELAY_MS = 500
/** Writes that fill this share of the quota are recorded without a delay, in case the store stops. */
const MAX_UNRECORDED_SHARE = 0.1

interface RecorderOptions {
  readonly node: Pick<RaftNode, 'propose' | 'read' | 'status'>
  readonly stateMachine: KvStateMachine
  readonly environment: Environment
  readonly quotaBackendBytes: number
  readonly unloading?: UnloadContext | undefined
}

/** Starts recording whenever this member is the leader. Dispose the returned object to stop. */
export function lastWriteRecorder(options: RecorderOptions): Disposable {
  const { node, stateMachine, environment, quotaBackendBytes, unloading } = options
  let { revision, sizeInUse } = stateMachine
  let cancelTimer: (() => void) | null = null

  async function save(): Promise<void> {
    if (node.status().role !== 'leader' || environment.timeOfDay === undefined) return
    // The compactor of a new leader also waits for a read, and must see the previous record first.
    await node.read()
    const lastWrite = { revision: stateMachine.revision, at: environment.timeOfDay() }
    await node.propose(encodeRecordCommand('lastWrite', lastWrite))
  }

  function flush(): void {
    cancelTimer?.()
    cancelTimer = null
    revision = stateMachine.revision
    sizeInUse = stateMachine.sizeInUse
    // A lost record only delays a compaction, and the node reports its own failures.
    save().catch(() => {})
  }

  function noteWork(): void {
    if (stateMachine.revision === revision) return
    // Count the growth since the latest compaction.
    sizeInUse = Math.min(sizeInUse, stateMachine.sizeInUse)
    if (stateMachine.sizeInUse - sizeInUse >= MAX_UNRECORDED_SHARE * quotaBackendBytes) flush()
    else cancelTimer ??= runAfter(environment, DELAY_MS, flush)
  }

  const stopObserving = stateMachine.followWork(() => noteWork)
  // Followers wait too, because the leader's record would load them again.
  unloading?.users.push(() => cancelTimer !== null)
  return {
    [Symbol.dispose]() {
      cancelTimer?.()
      stopObserving()
    },
  }
}
