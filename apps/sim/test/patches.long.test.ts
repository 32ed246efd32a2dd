import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { mutations, PATCHES } from '../src/mutant.ts'

const run = promisify(execFile)
const root = fileURLToPath(new URL('../../..', import.meta.url))
const all = await mutations()

const applies = (...patches: string[]): Promise<boolean> =>
  run('git', ['apply', '--check', ...patches], { cwd: root }).then(
    () => true,
    () => false,
  )

test('every patch applies cleanly', async () => {
  const patches = all.map(({ name }) => join(PATCHES, `${name}.patch`))
  // git checks each patch independently, but does not name the one that fails.
  if (await applies(...patches)) return
  const outdated: string[] = []
  for (const patch of patches) if (!(await applies(patch))) outdated.push(patch)
  expect.unreachable(`these patches do not apply: ${outdated.join(', ')}`)
})
