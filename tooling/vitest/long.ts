/**
 * Lets a quick test file leave work to the long tests, which run every test file that imports this
 * module (see projects.js). Do not import it from a helper.
 */
import { type TestOptions, TestRunner } from 'vitest'

/** Options for a test or suite that the quick tests omit: `test('title', LONG, () => {})`. */
export const LONG: Pick<TestOptions, 'tags'> = { tags: ['long'] }

/** Returns `quick` in the quick tests, and `long` in any run that includes long tests. */
export function scaled<Value>(quick: Value, long: Value): Value {
  return TestRunner.matchesTags(['long']) ? long : quick
}
