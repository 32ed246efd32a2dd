/** The commands of a machine as their callers see them. */
import { checkSignal } from '@coracle/raft-core/checks'
import { isObject } from './codec/children.ts'
import { pack } from './codec/packed.ts'
import type { AnyMachine } from './machine.ts'
import type { Call } from './state/entries.ts'

export interface CallOptions {
  /**
   * Calls with the same key are applied once and get the same outcome, at any replica, for at least
   * `idempotencyMs`. 1 to 255 characters.
   */
  readonly idempotencyKey?: string | undefined
  /** Ends the wait with the signal's reason. The command may still be applied, at most once. */
  readonly signal?: AbortSignal | undefined
}

/** For each command, a function from its argument to a promise of its result. */
export type Calls<Own> = {
  readonly [Name in keyof Own]: Own[Name] extends (
    context: never,
    ...rest: infer Rest
  ) => infer Result
    ? [] extends Rest
      ? (argument?: Rest[0], options?: CallOptions) => Promise<Result>
      : (argument: Rest[0], options?: CallOptions) => Promise<Result>
    : never
}

const MAX_KEY_LENGTH = 255

/** The calls copy their argument at once. They reject, and never throw. */
export function callsOf<Own>(
  { commands }: AnyMachine,
  submit: (call: Call, signal: AbortSignal | undefined) => Promise<unknown>,
): Calls<Own> {
  const calls = Object.entries(commands).map(([name, command]) => {
    const root = `${name}: argument`
    const call = (argument: unknown, options?: CallOptions): Promise<unknown> => {
      try {
        if (command.length < 2 && isObject(argument) && 'idempotencyKey' in argument)
          throw new TypeError(`options follow the argument: ${name}(undefined, { idempotencyKey })`)
        if (options !== undefined) checkOptions(name, options)
        const packed = pack(argument, root)
        const key = options?.idempotencyKey
        return submit(key === undefined ? [name, packed] : [name, packed, key], options?.signal)
      } catch (error) {
        return Promise.reject(error)
      }
    }
    return [name, call]
  })
  return Object.fromEntries(calls)
}

function checkOptions(name: string, options: CallOptions): void {
  if (
    !isObject(options) ||
    Object.keys(options).some((key) => key !== 'idempotencyKey' && key !== 'signal')
  )
    throw new TypeError(`${name} takes one argument, and then { idempotencyKey, signal }`)
  const { idempotencyKey: key, signal } = options
  if (key !== undefined && (typeof key !== 'string' || key === '' || key.length > MAX_KEY_LENGTH))
    throw new TypeError(`idempotencyKey must be a string of 1 to ${MAX_KEY_LENGTH} characters`)
  checkSignal('signal', signal)
  signal?.throwIfAborted()
}
