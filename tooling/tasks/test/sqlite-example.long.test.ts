import { execFile } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { isBuiltin } from 'node:module'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'
import { findBlocks } from '../markdown.js'
import { stripTypes } from '../strip-types.js'
import { installedBy, projectWith, readPage } from './example-projects.ts'

const run = promisify(execFile)

/**
 * Returns the path of a Node executable that supports `node:sqlite`. Downloads Node 24 if the
 * current version lacks that module.
 */
async function nodeWithSqlite(cwd: string): Promise<string> {
  if (isBuiltin('node:sqlite')) return process.execPath
  const name = `node-${process.platform}-${process.arch}@24`
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: process.env['REGISTRY_CA_CERTS'] }
  const { stdout } = await run('npx', ['-y', '-p', name, 'node', '-p', 'process.execPath'], {
    cwd,
    env,
  })
  return stdout.trim()
}

test('the SQLite state machine in the guide passes the conformance suite', async () => {
  const page = readPage('apps/docs/build/state-machine.md')
  const cwd = await projectWith(installedBy(page))
  const blocks: string[] = findBlocks(page, ['ts'])
  for (const name of ['events', 'events-test'])
    await writeFile(
      join(cwd, `${name}.mjs`),
      stripTypes(blocks.find((code) => code.startsWith(`// ${name}.mts\n`))!),
    )
  const { stdout } = await run(await nodeWithSqlite(cwd), ['events-test.mjs'], { cwd, env: {} })
  expect(stdout).toContain('durableIndex is correct after a restore')
  expect(stdout).toContain(' fail 0')
})
