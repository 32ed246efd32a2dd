import type { IoScheduler } from './scheduler.ts'
import { pause } from './task.ts'

/** How a call runs: its pace, and when it should end. */
export interface Run {
  readonly scheduler: IoScheduler
  readonly signal: AbortSignal
}

/** Lets other events run. Rejects if the call should end. */
export async function nextTurn({ scheduler, signal }: Run): Promise<void> {
  await scheduler.run(pause())
  signal.throwIfAborted()
}
