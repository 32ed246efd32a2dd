/** Evaluates transaction comparisons. Only value comparisons need to read records. */
import { compareBytes } from '../bytes/compare.ts'
import type { Compare, CompareOperator } from '../commands/types.ts'
import { toBounds } from '../engine/key.ts'
import { type Readable, select } from '../engine/mvcc/reading.ts'
import { type IoTask, isBatchEnd } from '../tasks/task.ts'
import { readAttribute } from './range.ts'

/**
 * Evaluates a transaction condition. If no key exists in the range, numeric fields are treated as 0
 * and value comparisons are false.
 */
export function* holds(of: Readable, compare: Compare): IoTask<boolean> {
  const { target, operator } = compare
  const hasEntries = target.type !== 'value' && target.type !== 'mod'
  const selection = yield* select(of, toBounds(compare), {
    revision: null,
    limit: Infinity,
    hasEntries,
  })
  if (selection.length === 0)
    return target.type !== 'value' && agrees(operator, -Number(target.value))
  if (target.type === 'value')
    return yield* selection.forEachPair(({ value }) =>
      agrees(operator, compareBytes(value, target.value)),
    )
  for (let at = 0; at < selection.length; at++) {
    if (isBatchEnd(at)) yield
    const difference =
      target.type === 'lease'
        ? Number(selection.head(at).lease - target.value)
        : readAttribute(selection, at, target.type) - target.value
    if (!agrees(operator, difference)) return false
  }
  return true
}

function agrees(operator: CompareOperator, difference: number): boolean {
  switch (operator) {
    case 'equal':
      return difference === 0
    case 'not-equal':
      return difference !== 0
    case 'greater':
      return difference > 0
    case 'less':
      return difference < 0
  }
}
