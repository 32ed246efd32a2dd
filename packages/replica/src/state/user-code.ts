/** Calls of the user's code. What a command or a timer throws must not stop the replicas. */
import type { LogIndex } from '@coracle/raft-core'
import { isObject } from '../codec/children.ts'
import { copy, pack, unpack } from '../codec/packed.ts'
import type { AnyMachine, Context, Timers } from '../machine.ts'
import { type Deadlines, deleteDeadline, hasDeadline, setDeadline } from './deadlines.ts'
import type { Call } from './entries.ts'
import { type Failure, failureOf, type Outcome } from './outcome.ts'

/** The changes before a `throw` stay, alike on all replicas. */
export function runCommand(
  { commands }: AnyMachine,
  context: Context<object>,
  [name, argument]: Call,
): Outcome {
  if (!Object.hasOwn(commands, name))
    return {
      code: 'UPGRADE_PENDING',
      message: `the running version has no command ${name}: retry when all members are upgraded`,
    }
  let result: unknown
  try {
    result = synchronous(commands[name]?.(context, unpack(argument) as never))
  } catch (error) {
    return failureOf(error)
  }
  try {
    return pack(result, 'result')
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

/** A copy, so that the state shares nothing with the constants of the user's module. */
export function initialState({ initial }: AnyMachine): object {
  return ownedState(initial(), 'initial()')
}

/** Throws if the migration fails, and leaves `state` as it is. */
export function migratedState({ migrate }: AnyMachine, state: object): object {
  return migrate === undefined ? state : ownedState(migrate(copy(state, 'state')), 'migrate()')
}

export function timersOf(machine: AnyMachine, deadlines: Deadlines, index: LogIndex): Timers {
  return {
    set(name, delayMs) {
      if (machine.onTimer === undefined) throw new TypeError('timers require onTimer')
      if (typeof name !== 'string') throw new TypeError('the name of a timer must be a string')
      if (!Number.isFinite(delayMs) || delayMs < 0)
        throw new RangeError(`the delay of a timer must be a finite number from 0, not ${delayMs}`)
      setDeadline(deadlines, name, { index, delayMs })
    },
    delete: (name) => deleteDeadline(deadlines, name),
    has: (name) => hasDeadline(deadlines, name),
  }
}

function ownedState(state: unknown, source: string): object {
  if (!isObject(synchronous(state)))
    throw new TypeError(`${source} must return an object, which commands change in place`)
  return copy(state as object, source)
}

function synchronous(result: unknown): unknown {
  if (!(result instanceof Promise)) return result
  // The caller gets the error below. An unhandled rejection would end the process of every replica.
  result.catch(() => {})
  throw new TypeError('the functions of a machine must be synchronous, but one returned a promise')
}
