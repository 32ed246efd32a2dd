/** A rule of this package is broken. The database then ends all its calls, and takes no more. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError'
}

/** Also runs in production. The rule is a constant, so that a check costs almost nothing. */
export function assert(condition: boolean, rule: string): asserts condition {
  if (!condition) throw new InvariantError(`a bug in @coracle/tables has broken a rule: ${rule}`)
}
