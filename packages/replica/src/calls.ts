/** The API for calling a state machine's commands. */
import { checkOptionNames, checkSignal } from '@coracle/raft-core/checks'
import { isObject } from './codec/children.ts'
import { pack } from './codec/packed.ts'
import type { AnyMachine } from './machine.ts'
import { parseInput } from './schema.ts'
import type { Call } from './state/entries.ts'

export interface CallOptions {
  /**
   * A key of 1 to 255 characters that deduplicates calls across all replicas. Calls with the same
   * key are applied once and return the same result or error. The key is retained for at least
   * `idempotencyMs`.
   */
  readonly idempotencyKey?: string | undefined
  /**
   * Set this option for a command that deletes data. The call is then accepted even if the state
   * has reached `maxStateBytes`.
   */
  readonly shrinks?: boolean | undefined
  /**
   * Aborting this signal rejects the call with the abort reason. The command is not cancelled and
   * may still be applied (at most once).
   */
  readonly signal?: AbortSignal | undefined
}

/** Maps each command to an async function with the same argument and result types. */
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
const OPTIONS = ['idempotencyKey', 'shrinks', 'signal']

/**
 * Creates an async function for each command. Each function copies its argument immediately and
 * never throws synchronously.
 */
export function callsOf<Own>(
  { commands, inputs = {} }: AnyMachine,
  submit: (call: Call, options: CallOptions | undefined) => Promise<unknown>,
): Calls<Own> {
  const calls = Object.entries(commands).map(([name, command]) => {
    const root = `${name}: argument`
    const schema = Object.hasOwn(inputs, name) ? inputs[name] : undefined
    const send = (argument: unknown, options: CallOptions | undefined): Promise<unknown> => {
      const packed = pack(argument, root)
      const key = options?.idempotencyKey
      return submit(key === undefined ? [name, packed] : [name, packed, key], options)
    }
    const call = (argument: unknown, options?: CallOptions): Promise<unknown> => {
      try {
        const misplaced =
          command.length < 2 && isObject(argument)
            ? ['idempotencyKey', 'shrinks'].find((option) => option in argument)
            : undefined
        if (misplaced !== undefined)
          throw new TypeError(`options follow the argument: ${name}(undefined, { ${misplaced} })`)
        if (options !== undefined) checkOptions(name, options)
        if (schema === undefined) return send(argument, options)
        return parseInput(schema, { argument, root }, (input) => {
          options?.signal?.throwIfAborted()
          return send(input, options)
        })
      } catch (error) {
        return Promise.reject(error)
      }
    }
    return [name, call]
  })
  return Object.fromEntries(calls)
}

function checkOptions(name: string, options: CallOptions): void {
  if (!isObject(options))
    throw new TypeError(`${name} takes one argument, followed by { ${OPTIONS.join(', ')} }`)
  checkOptionNames(name, options, OPTIONS)
  const { idempotencyKey: key, signal } = options
  if (key !== undefined && (typeof key !== 'string' || key === '' || key.length > MAX_KEY_LENGTH))
    throw new TypeError(`idempotencyKey must be a string of 1 to ${MAX_KEY_LENGTH} characters`)
  checkSignal('signal', signal)
  signal?.throwIfAborted()
}
