import type { IoScheduler } from './scheduler.ts'
import { pause } from './task.ts'

/** The scheduler and abort signal for an operation. */
export interface Run {
  readonly scheduler: IoScheduler
  readonly signal: AbortSignal
}

/** Yields to the event loop, then rejects if the signal was aborted. */
export async function yieldToEventLoop({ scheduler, signal }: Run): Promise<void> {
  await scheduler.run(pause())
  signal.throwIfAborted()
}
