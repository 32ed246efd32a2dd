/**
 * Wrappers that catch exceptions from commands and timer handlers. An uncaught exception would stop
 * every replica.
 */
import type { LogIndex } from '@coracle/raft-core'
import { isObject } from '../codec/children.ts'
import { clone } from '../codec/clone.ts'
import { decodeInSlices } from '../codec/decode.ts'
import { encodeInSlices } from '../codec/encode.ts'
import { pack, unpack } from '../codec/packed.ts'
import { finish, type Work } from '../codec/work.ts'
import type { AnyMachine, Context, Timers } from '../machine.ts'
import { type Deadlines, deleteDeadline, hasDeadline, setDeadline } from './deadlines.ts'
import type { Call } from './entries.ts'
import { type Failure, failureOf, type Outcome, unknownCommandFailure } from './outcome.ts'
import type { Results } from './results.ts'

/**
 * Runs a command. State changes are not rolled back if the command throws.
 *
 * @param results Enforces the result size limit. Null in log format 1.
 */
export function runCommand(
  { commands }: AnyMachine,
  context: Context<object>,
  [name, argument]: Call,
  results: Results | null,
): Outcome {
  if (!Object.hasOwn(commands, name)) return unknownCommandFailure(name, [])
  let result: unknown
  try {
    result = synchronous(commands[name]?.(context, unpack(argument) as never))
  } catch (error) {
    return failureOf(error)
  }
  try {
    return results === null ? pack(result, 'result', { bare: 'refused' }) : results.pack(result)
  } catch (error) {
    return {
      code: 'INVALID_RESULT',
      message: `${name} was applied, but its ${failureOf(error).message}`,
    }
  }
}

export function runTimer(
  machine: AnyMachine,
  context: Context<object>,
  name: string,
): Failure | null {
  try {
    synchronous(machine.onTimer?.(context, name))
    return null
  } catch (error) {
    return failureOf(error)
  }
}

/**
 * Calls `initial()` and returns a deep copy of the result. The copy prevents commands from mutating
 * constants that `initial()` refers to.
 */
export function initialState({ initial }: AnyMachine): object {
  return finish(ownedState(initial(), 'initial()'))
}

/** Migrates a copy of `state`. Throws if the migration fails. */
export function* migratedState({ migrate }: AnyMachine, state: object): Work<object> {
  if (migrate === undefined) return state
  return yield* ownedState(migrate(yield* clone(state)), 'migrate()')
}

export function timersOf(machine: AnyMachine, deadlines: Deadlines, index: LogIndex): Timers {
  return {
    set(name, delayMs) {
      if (machine.onTimer === undefined) throw new TypeError('timers require onTimer')
      if (typeof name !== 'string') throw new TypeError('a timer name must be a string')
      if (!Number.isFinite(delayMs) || delayMs < 0)
        throw new RangeError(`a timer delay must be a non-negative finite number, not ${delayMs}`)
      setDeadline(deadlines, name, { index, delayMs })
    },
    delete: (name) => deleteDeadline(deadlines, name),
    has: (name) => hasDeadline(deadlines, name),
  }
}

function* ownedState(state: unknown, source: string): Work<object> {
  if (!isObject(synchronous(state)))
    throw new TypeError(`${source} must return an object, which commands change in place`)
  const { chunks } = yield* encodeInSlices(state, source, { bare: 'kept' })
  return (yield* decodeInSlices(chunks)) as object
}

function synchronous(result: unknown): unknown {
  if (!(result instanceof Promise)) return result
  // Suppress the unhandled rejection, which would crash every replica. The caller gets the error
  // below.
  result.catch(() => {})
  throw new TypeError('the functions of a machine must be synchronous, but one returned a promise')
}
