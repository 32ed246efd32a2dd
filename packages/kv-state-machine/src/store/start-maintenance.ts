import { autoCompactor } from '../maintenance/auto-compaction.ts'
import { lastWriteRecorder } from '../maintenance/last-write.ts'
import { memoryWarning } from './memory-warning.ts'
import type { StoreParts } from './store-parts.ts'

/** Starts automatic compaction and the memory warning, if the store needs them. */
export function startMaintenance(options: StoreParts): readonly Disposable[] {
  const { node, stateMachine, environment, autoCompaction } = options
  const tasks: Disposable[] = []
  if (!('persist' in stateMachine)) tasks.push(memoryWarning(stateMachine, options.report))
  if (autoCompaction === false) return tasks
  // Without a quota, a late compaction rejects no write, and is not worth the additional entries.
  if (options.quotaBackendBytes > 0) tasks.push(lastWriteRecorder(options))
  const compactorOptions = {
    ...options,
    // Fall back to 0 if there is no wall clock. The monotonic clock cannot be used, because its
    // values are not comparable across processes.
    timeOfDay: () => environment.timeOfDay?.() ?? 0,
    propose: (command: Uint8Array) => node.propose(command),
  }
  return [...tasks, autoCompactor(compactorOptions, autoCompaction)]
}
