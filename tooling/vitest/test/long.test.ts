import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { usesLongTag } from '../projects.js'
import { ROOT, workspacePackages } from '../workspace.js'

// The long tests select a file by its own source, so they would miss a test that a helper marks.
test('no test helper marks or scales tests', () => {
  const helpers = workspacePackages()
    .map(({ folder }) => join(ROOT, folder, 'test'))
    .filter((dir) => existsSync(dir))
    .flatMap((dir) =>
      readdirSync(dir, { recursive: true, encoding: 'utf8' }).map((file) => join(dir, file)),
    )
    .filter((path) => path.endsWith('.ts') && !path.endsWith('.test.ts'))
  expect(helpers.filter((path) => usesLongTag(readFileSync(path, 'utf8')))).toEqual([])
})
