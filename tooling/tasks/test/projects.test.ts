import { expect, test } from 'vitest'
import { explainNoTests } from '../test-projects.js'

test('a project that selects no test is explained', () => {
  expect(explainNoTests(['packages/tables'], 'quick')).toMatch(/no package with tests.* tables,/)
  expect(explainNoTests(['storage-memory'], 'long')).toMatch(/no long tests.*`pnpm test`/)
})

test.for<[string[]]>([[[]], [['tables']], [['storage-memory', 'tables']], [['storage-*']]])(
  '%j is left to Vitest',
  ([names]) => expect(explainNoTests(names, 'long')).toBeNull(),
)
