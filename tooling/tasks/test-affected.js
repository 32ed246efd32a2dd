/** Runs the long tests that the changes of this branch affect. */
import { spawnSync } from 'node:child_process'
import { join, relative } from 'node:path'
import { ROOT } from '@coracle/tooling-vitest/workspace'
import { createVitest } from 'vitest/node'
import { relatedFiles } from './analysis/affected.js'
import { changedFiles, listFiles } from './analysis/changes.js'
import { readOptions } from './analysis/tools.js'

const USAGE = `Runs the long tests that the changes of this branch affect, including uncommitted changes.

  pnpm test:affected [FILTER...]   a filter selects the files that have it in their path

  --base REF   the branch to compare with (default: main)
  --list       print the test files instead of running them`

const { changed, filters, list } = readOptions(
  USAGE,
  { base: { type: 'string', default: 'main' }, list: { type: 'boolean' } },
  (values, positionals) => ({
    changed: changedFiles(ROOT, values.base),
    filters: positionals,
    list: values.list,
  }),
)
// Of these files, Vitest selects only those that contain long tests.
const testFiles = listFiles(ROOT, '--cached', '--others', '*.test.ts')
const related = relatedFiles(changed, testFiles).map((file) => join(ROOT, file))

const vitest = await createVitest('test', { mode: 'long', watch: false, related, reporters: [{}] })
// These would select every test after any change to a manifest or to the server.
vitest.config.forceRerunTriggers = []
const selected = await vitest.getRelevantTestSpecifications(filters)
await vitest.close()
const files = selected.map(({ moduleId }) => relative(ROOT, moduleId)).toSorted()

if (files.length === 0) console.error('no long test is affected')
else if (list) console.log(files.join('\n'))
else {
  const command = ['node_modules/vitest/vitest.mjs', 'run', '--mode', 'long', ...files]
  process.exitCode = spawnSync(process.execPath, command, { stdio: 'inherit' }).status ?? 1
}
