/** Calls of the user's code. What a command or a timer throws must not stop the replicas. */
import { types } from 'node:util'
import type { LogIndex } from '@coracle/raft-core'
import { isObject } from '../codec/children.ts'
import { clone } from '../codec/clone.ts'
import { decodeInSlices } from '../codec/decode.ts'
import { encodeInSlices, TooLarge } from '../codec/encode.ts'
import { pack, type Packed, unpack } from '../codec/packed.ts'
import { finish, type Work } from '../codec/work.ts'
import type { AnyMachine, Context, Timers } from '../machine.ts'
import { type Deadlines, deleteDeadline, hasDeadline, setDeadline } from './deadlines.ts'
import type { Call } from './entries.ts'
import { type Failure, failureOf, type Outcome, refuseUnknown } from './outcome.ts'

/** The share of the limit for a result that is a Map or a Set: `set` and `add` return one by accident. */
const COLLECTION_SHARE = 1 / 32
/** Each of its entries counts at least this, so that a collection that keeps growing costs nothing. */
const ENTRY_BYTES = 32

/**
 * The changes before a `throw` stay, alike on all replicas. Without `maxResultBytes`, results are
 * those of format 1.
 */
export function runCommand(
  { commands }: AnyMachine,
  context: Context<object>,
  [name, argument]: Call,
  maxResultBytes: number | undefined,
): Outcome {
  if (!Object.hasOwn(commands, name)) return refuseUnknown(name, [])
  let result: unknown
  try {
    result = synchronous(commands[name]?.(context, unpack(argument) as never))
  } catch (error) {
    return failureOf(error)
  }
  try {
    if (maxResultBytes === undefined) return pack(result, 'result', { bare: 'refused' })
    return packResult(result, maxResultBytes)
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
  return finish(ownedState(initial(), 'initial()'))
}

/** Throws if the migration fails, and leaves `state` as it is. */
export function* migratedState({ migrate }: AnyMachine, state: object): Work<object> {
  if (migrate === undefined) return state
  return yield* ownedState(migrate(yield* clone(state)), 'migrate()')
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

function packResult(result: unknown, limit: number): Packed {
  if (!isObject(result) && typeof result !== 'string') return pack(result, 'result')
  const isCollection = types.isMap(result) || types.isSet(result)
  const maxBytes = isCollection ? Math.ceil(limit * COLLECTION_SHARE) : limit
  const maxEntries = Math.ceil(maxBytes / ENTRY_BYTES)
  try {
    if (isCollection && result.size > maxEntries)
      throw new TooLarge(`result has more than ${maxEntries} entries`)
    return pack(result, 'result', { maxBytes })
  } catch (error) {
    if (!(error instanceof TooLarge)) throw error
    const remedy = isCollection
      ? 'set() and add() return the whole collection, so put them in braces'
      : 'return less and read the rest'
    throw new RangeError(`${error.message}: ${remedy}, or raise maxResultBytes`, { cause: error })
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
  // The caller gets the error below. An unhandled rejection would end the process of every replica.
  result.catch(() => {})
  throw new TypeError('the functions of a machine must be synchronous, but one returned a promise')
}
