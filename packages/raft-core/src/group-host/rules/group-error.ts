import { RaftError } from '../../errors.ts'
import { inGroup } from '../../warnings/warnings.ts'

const named = new WeakSet<Error>()

/** Creates an error whose message names its group. */
export function groupError(
  name: string,
  ...[code, message, options]: ConstructorParameters<typeof RaftError>
): RaftError {
  const error = new RaftError(code, inGroup(name, message), options)
  named.add(error)
  return error
}

export function isGroupError(error: Error): boolean {
  return named.has(error)
}
