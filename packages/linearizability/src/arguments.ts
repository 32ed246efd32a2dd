/**
 * Validates arguments at runtime, so that a malformed history is never reported as linearizable.
 */
import type { Model } from './model.ts'
import type { Operation } from './operation.ts'

export function checkModel<State, Input, Output>(model: Model<State, Input, Output>): void {
  if (typeof model?.step !== 'function' || typeof model.identify !== 'function')
    throw new TypeError('model must have the methods step and identify, as register() has')
}

export function checkOptions(options: object): void {
  for (const [name, value] of Object.entries(options))
    if (name !== 'maxSteps' && value !== undefined)
      throw new TypeError(`unknown option ${name}: did you mean maxSteps?`)
}

export function checkHistory(history: readonly Operation<unknown, unknown>[]): void {
  if (!Array.isArray(history)) throw new TypeError('history must be an array of operations')
  history.forEach(checkOperation)
  // Some outputs may be missing, because JSON omits undefined. If all are missing, the field name
  // is probably misspelt, and any history would pass.
  const returned = history.filter(({ returnedAt }) => returnedAt < Infinity)
  if (returned.length > 0 && !history.some((operation) => 'output' in operation))
    throw new TypeError('no operation has an output: set it to undefined where it is unknown')
}

function checkOperation(operation: Operation<unknown, unknown>, at: number): void {
  if (typeof operation?.calledAt !== 'number' || typeof operation.returnedAt !== 'number')
    throw new TypeError(
      `history[${at}] must have the numbers calledAt and returnedAt (Infinity if it did not return)`,
    )
  const { calledAt, returnedAt } = operation
  if (!Number.isFinite(calledAt) || !(returnedAt >= calledAt))
    throw new RangeError(`an operation cannot be called at ${calledAt} and return at ${returnedAt}`)
}

/** Checks that an input has a supported type and all the fields required for that type. */
export function checkInput<Type extends string>(
  input: { readonly type: Type },
  fieldsByType: Readonly<Record<Type, readonly string[]>>,
): void {
  const type = input?.type
  if (!Object.hasOwn(fieldsByType, type))
    throw new TypeError(
      `input.type must be one of ${Object.keys(fieldsByType).join(', ')}, not ${type}`,
    )
  for (const field of fieldsByType[type])
    if (Reflect.get(input, field) === undefined)
      throw new TypeError(`an input of type ${type} must have the field ${field}`)
}
