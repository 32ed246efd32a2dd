/** A long computation. It yields every few milliseconds, where the event loop may take a turn. */
export type Work<Value> = Generator<void, Value, void>

/** Does all of the work now. */
export function finish<Value>(work: Work<Value>): Value {
  for (;;) {
    const step = work.next()
    if (step.done === true) return step.value
  }
}
