/**
 * Thrown when an internal invariant is violated. The database then fails all pending calls and
 * rejects new calls.
 */
export class InvariantError extends Error {
  override readonly name = 'InvariantError'
}

/** Checks an invariant, even in production. Pass a constant message to keep the check cheap. */
export function assert(condition: boolean, rule: string): asserts condition {
  if (!condition)
    throw new InvariantError(`invariant violated (this is a bug in @coracle/tables): ${rule}`)
}
