import type { Counterexample } from './counterexample.ts'
import type { Model } from './model.ts'
import type { Operation } from './operation.ts'

/** Formats a counterexample as a short, human-readable explanation. */
export function explain<State, Input, Output>(
  model: Model<State, Input, Output>,
  object: string,
  { operations, initial, hasPrefix }: Counterexample<State, Input, Output>,
): string {
  const whose = object === '' ? '' : ` of ${object}`
  const states = initial.map((state) => model.identify(state)).join(' or ')
  const past = hasPrefix ? [`  previous state: ${states}`] : []
  const width = Math.max(...operations.map((operation) => spanOf(operation).length))
  const lines = operations.map((operation) => {
    const who = operation.client === undefined ? '' : `  (client ${operation.client})`
    return `  ${spanOf(operation).padEnd(width)}  ${formatOperation(model, operation)}${who}`
  })
  const headline = `no order of these operations${whose} explains their results:`
  return [headline, ...past, ...lines].join('\n')
}

function formatOperation<State, Input, Output>(
  model: Model<State, Input, Output>,
  { input, output }: Operation<Input, Output>,
): string {
  return model.describe?.(input, output) ?? `${JSON.stringify(input)}: ${JSON.stringify(output)}`
}

function spanOf({ calledAt, returnedAt }: Operation<unknown, unknown>): string {
  return `${calledAt}..${returnedAt}`
}
