/**
 * Lets a quick test file leave work to the long tests. `name.long.test.ts` must contain
 * `import './name.test.ts'`, which runs the whole file again at full size.
 */
import { describe, expect, test, type TestFunction } from 'vitest'

/** Returns `long` in a long test file, and `quick` otherwise. */
export function scaled<Value>(quick: Value, long: Value): Value {
  return expect.getState().testPath?.endsWith('.long.test.ts') === true ? long : quick
}

/** Defines a test that the quick tests omit. */
export function longTest(name: string, run: TestFunction): void {
  if (scaled(false, true)) test(name, run)
}

/** Defines a suite that the quick tests omit. */
export function longDescribe(name: string, define: () => void): void {
  if (scaled(false, true)) describe(name, define)
}

/** Returns all cases in a long test file, and otherwise only the case at `index`. */
export function sample<Case>(cases: readonly Case[], index = 0): readonly Case[] {
  return scaled(cases.slice(index, index + 1), cases)
}
