import { execFileSync } from 'node:child_process'
import { copyFile, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { certify } from '@coracle/tooling-test-support/certificates'
import { expect, test } from 'vitest'
import { listOptionObjects } from './declared-options.ts'
import { folders, projectWith } from './example-projects.ts'

/** Objects that an application does not write by hand. */
const NOT_OPTIONS = [
  /\.(?:membership|lease|held|schema|key|node|deadlineStatus)(?:\.|$)/,
  / consoleLog /,
  // Only a node calls these methods.
  /\(\)\.(?:adopt|entries|persist|(?:load|read|send|write)Snapshot) /,
]
const UNCHECKED = [
  // Hot paths.
  / start(?:Node|Replica)\(\)\.(?:propose|read) | startGroupHost\(\)\.(?:get|hold) | etcdClient\(\)\./,
  // A misspelled level or credential is invalid.
  /\.(?:consistency|backup\.user)$/,
  // These functions pick their options from those of a node or a server.
  / (?:resolveOptions|etcdMetrics) /,
  // Test tools and file formats.
  /^(?:bolt-file|linearizability|simulator) /,
]
const CORE = /^(?:raft-core|kv-state-machine|storage-|transport-)/

const objects = listOptionObjects().filter(
  ({ title }) => !NOT_OPTIONS.some((each) => each.test(title)),
)

test('every option object reports an unknown name, and no declared name', async () => {
  const cwd = await projectWith(folders.keys())
  const checked = objects.filter(({ title }) => !UNCHECKED.some((each) => each.test(title)))
  expect(checked.map(({ title }) => title)).toContain('embedded startEmbedded options.auth.tokens')
  const files = { ...certify('a', '127.0.0.1'), 'objects.json': JSON.stringify(checked) }
  for (const [name, text] of Object.entries(files)) await writeFile(join(cwd, name), text)
  await copyFile(join(import.meta.dirname, 'misspell-options.mjs'), join(cwd, 'main.mjs'))
  execFileSync(process.execPath, ['main.mjs'], { cwd, timeout: 240_000 })
  expect(await readFile(join(cwd, 'problems.txt'), 'utf8')).toBe('')
}, 300_000)

test('the optional options of the core packages accept undefined', () => {
  const strict = objects
    .filter(({ module }) => CORE.test(module))
    // These take configuration types, whose readers rely on exact properties.
    .filter(({ title }) => !/ resolveOptions |reconfigure changes|renewTls/.test(title))
    .flatMap(({ title, strictNames }) => strictNames.map((name) => `${title}.${name}`))
  // An undefined identity is an error, because it would select any group. `openState` is a method.
  expect(strict.filter((name) => !/\.(?:identity|openState)$/.test(name))).toEqual([])
})
