import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { isRerun } from '../projects.js'
import { ROOT, workspacePackages } from '../workspace.js'

test('a long test file imports each quick test file that leaves work to it', () => {
  const missing = workspacePackages()
    .map(({ folder }) => join(ROOT, folder, 'test'))
    .filter((dir) => existsSync(dir))
    .flatMap((dir) =>
      readdirSync(dir, { recursive: true, encoding: 'utf8' }).filter(
        (file) =>
          file.endsWith('.test.ts') &&
          /tooling-vitest\/long'$/m.test(readFileSync(join(dir, file), 'utf8')) &&
          !isRerun(dir, file),
      ),
    )
  expect(missing).toEqual([])
})
