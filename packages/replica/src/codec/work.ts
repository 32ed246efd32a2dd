/**
 * An incremental computation that yields every few milliseconds to avoid blocking the event loop.
 */
export type Work<Value> = Generator<void, Value, void>

/** Runs the computation to completion synchronously. */
export function finish<Value>(work: Work<Value>): Value {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}
