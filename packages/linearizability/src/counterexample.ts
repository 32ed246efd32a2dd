/** Finds a part of the history that is not linearizable, and shrinks it. */
import type { Model } from './model.ts'
import type { Operation } from './operation.ts'
import { endStates, search } from './search.ts'

export interface Counterexample<State, Input, Output> {
  /** The counterexample's operations, in call order. */
  readonly operations: readonly Operation<Input, Output>[]
  /** The object's possible states at the start of the counterexample. */
  readonly initial: readonly State[]
  /** True if a linearizable prefix of the history was omitted. */
  readonly hasPrefix: boolean
}

/** Step limit for each shrinking attempt. If the limit is reached, the operation is kept. */
const MAX_STEPS = 20_000

/** Skips the linearizable prefix, truncates the rest, then shrinks it. */
export function findCounterexample<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
): Counterexample<State, Input, Output> {
  const { part, initial, hasPrefix } = skipPrefix(model, operations)
  const isViolation = (fewer: readonly Operation<Input, Output>[]): boolean =>
    search(model, fewer, { initial, maxSteps: MAX_STEPS }) === 'none'
  const least = shrink(truncate(part, isViolation), isViolation)
  return { operations: least.toSorted(byCall), initial, hasPrefix }
}

/**
 * Splits the history at quiescent points, where no operation is in flight, and skips the leading
 * sections that are linearizable. Only their possible end states affect the rest of the history.
 */
function skipPrefix<State, Input, Output>(
  model: Model<State, Input, Output>,
  operations: readonly Operation<Input, Output>[],
): {
  readonly part: readonly Operation<Input, Output>[]
  readonly initial: readonly State[]
  readonly hasPrefix: boolean
} {
  let initial: readonly State[] = [model.initial]
  let hasPrefix = false
  const left = operations.toSorted(byCall)
  for (;;) {
    const section = left.slice(0, lengthOfSection(left))
    const ends = endStates(model, section, { initial, maxSteps: MAX_STEPS })
    // Stop if this section is inconclusive, is not linearizable, or is the last section.
    if (ends === null || ends.length === 0 || section.length === left.length)
      return { part: left, initial, hasPrefix }
    initial = ends
    hasPrefix = true
    left.splice(0, section.length)
  }
}

/** The number of operations before the first quiescent point. */
function lengthOfSection(operations: readonly Operation<unknown, unknown>[]): number {
  let end = Number.NEGATIVE_INFINITY
  const next = operations.findIndex(({ calledAt, returnedAt }, at) => {
    if (at > 0 && calledAt > end) return true
    end = Math.max(end, returnedAt)
    return false
  })
  return next === -1 ? operations.length : next
}

/** Truncates the history after the first return that makes it non-linearizable. */
function truncate<Input, Output>(
  operations: readonly Operation<Input, Output>[],
  isViolation: (part: readonly Operation<Input, Output>[]) => boolean,
): readonly Operation<Input, Output>[] {
  const ends = operations
    .filter(isCertain)
    .map(({ returnedAt }) => returnedAt)
    .toSorted((a, b) => a - b)
  let [low, high] = [0, ends.length - 1]
  while (low < high) {
    const middle = (low + high) >> 1
    if (isViolation(historyUntil(operations, ends[middle] as number))) high = middle
    else low = middle + 1
  }
  return historyUntil(operations, ends[low] as number)
}

/** Returns the history as of time `end`, excluding later calls and returns. */
function historyUntil<Input, Output>(
  operations: readonly Operation<Input, Output>[],
  end: number,
): readonly Operation<Input, Output>[] {
  return operations
    .filter(({ calledAt }) => calledAt <= end)
    .map((operation) => (operation.returnedAt <= end ? operation : withoutReturn(operation)))
}

/**
 * Removes return events one at a time, as long as the history stays non-linearizable. An operation
 * without a return has an unknown outcome, so this cannot introduce a new violation.
 */
function shrink<Input, Output>(
  operations: readonly Operation<Input, Output>[],
  isViolation: (part: readonly Operation<Input, Output>[]) => boolean,
): readonly Operation<Input, Output>[] {
  let part = operations
  for (const operation of operations.filter(isCertain)) {
    const weaker = part.map((kept) => (kept === operation ? withoutReturn(kept) : kept))
    if (isViolation(weaker)) part = weaker
  }
  return part.filter(isCertain)
}

function withoutReturn<Input, Output>(
  operation: Operation<Input, Output>,
): Operation<Input, Output> {
  return { ...operation, returnedAt: Number.POSITIVE_INFINITY, output: undefined }
}

function isCertain({ returnedAt }: Operation<unknown, unknown>): boolean {
  return returnedAt !== Number.POSITIVE_INFINITY
}

function byCall(a: Operation<unknown, unknown>, b: Operation<unknown, unknown>): number {
  return a.calledAt - b.calledAt
}
