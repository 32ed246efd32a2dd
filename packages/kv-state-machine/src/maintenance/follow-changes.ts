import type { KvStateMachine } from '../machine/contract.ts'

/** Calls `listener` whenever the revision may have changed. Returns an unsubscribe function. */
export function followChanges(stateMachine: KvStateMachine, listener: () => void): () => void {
  const stopWork = stateMachine.followWork(() => listener)
  // Work observers are not notified of a snapshot.
  const stopRestores = stateMachine.followLeases({
    renewed() {},
    checkpointed() {},
    ended() {},
    restored: listener,
  })
  return () => {
    stopWork()
    stopRestores()
  }
}
