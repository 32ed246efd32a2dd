/** The outcome of a call, as data: a retry gets it from the replicated state. */
import { inspect } from 'node:util'
import { isObject } from '../codec/children.ts'
import { type Packed, unpack } from '../codec/packed.ts'
import { ReplicaError } from '../errors.ts'

export type Outcome = Packed | Failure

export interface Failure {
  readonly code:
    | 'COMMAND_THREW'
    | 'INVALID_RESULT'
    | 'UNAVAILABLE'
    | 'UPGRADE_PENDING'
    | 'KEY_REUSED'
  readonly message: string
  /** The name, the stack and the primitive fields of a thrown error. */
  readonly fields?: Readonly<Record<string, unknown>>
}

const MAX_TEXT_LENGTH = 1_000

export function isFailure(outcome: Outcome): outcome is Failure {
  return isObject(outcome) && !(outcome instanceof Uint8Array)
}

/** Returns the result of the call, or throws its error. */
export function resultOf(outcome: Outcome): unknown {
  if (!isFailure(outcome)) return unpack(outcome)
  const { code, message, fields } = outcome
  if (code === 'INVALID_RESULT') throw new TypeError(message)
  if (fields === undefined) throw new ReplicaError(code, message)
  throw new ReplicaError(code, message, { cause: Object.assign(new Error(message), fields) })
}

/** Never throws, whatever was thrown: that would stop every replica. */
export function failureOf(thrown: unknown): Failure {
  const code = 'COMMAND_THREW'
  try {
    if (!(thrown instanceof Error))
      return { code, message: shortened(typeof thrown === 'string' ? thrown : inspect(thrown)) }
    const fields = [['name', thrown.name], ['stack', thrown.stack], ...Object.entries(thrown)]
      .filter(([, value]) => ['string', 'number', 'boolean'].includes(typeof value))
      .map(([name, value]) => [name, typeof value === 'string' ? shortened(value) : value])
    return { code, message: shortened(thrown.message), fields: Object.fromEntries(fields) }
  } catch {
    return { code, message: 'the command threw a value that cannot be read' }
  }
}

function shortened(text: unknown): string {
  return String(text).slice(0, MAX_TEXT_LENGTH)
}
