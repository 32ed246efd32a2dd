import type { DurableStateMachine } from '@coracle/raft-core'
import type { StorageTimes } from './measured-storage.ts'

/** Wraps a durable state machine to measure the snapshots that it stores. */
export function measuredStateMachine<Result>(
  machine: DurableStateMachine<Result>,
  times: StorageTimes,
  now: () => number,
): DurableStateMachine<Result> {
  const measured = async <Value>(write: () => Promise<Value>): Promise<Value> => {
    const startedAt = now()
    const value = await write()
    times.snapshotWritten((now() - startedAt) / 1_000)
    return value
  }
  return {
    apply: (commands) => machine.apply(commands),
    loadSnapshot: (options) => machine.loadSnapshot(options),
    persist: (meta, options) => measured(() => machine.persist(meta, options)),
    readSnapshot: (base) => machine.readSnapshot(base),
    ...(machine.snapshotBase && { snapshotBase: machine.snapshotBase.bind(machine) }),
    writeSnapshot: (meta, chunks) => measured(() => machine.writeSnapshot(meta, chunks)),
    adopt: (options) => machine.adopt(options),
  }
}
