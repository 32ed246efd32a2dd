import { spawnSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'

/** Prints the notes of a workspace at version 1.1.0, whose packages have the given changelogs. */
function printNotes(changelogs: Record<string, string>) {
  const cwd = mkdtempSync(join(tmpdir(), 'coracle-notes-'))
  onTestFinished(() => rmSync(cwd, { recursive: true }))
  mkdirSync(join(cwd, 'tooling'))
  for (const [folder, changelog] of Object.entries(changelogs)) {
    const name = basename(folder)
    mkdirSync(join(cwd, folder), { recursive: true })
    writeFileSync(join(cwd, folder, 'package.json'), JSON.stringify({ name, version: '1.1.0' }))
    writeFileSync(join(cwd, folder, 'CHANGELOG.md'), `# ${name}\n\n${changelog}\n`)
  }
  const script = join(import.meta.dirname, '../release-notes.js')
  return spawnSync(process.execPath, [script], { cwd, encoding: 'utf8' })
}

test('the release notes cover the libraries, and list a shared entry once', () => {
  const { stdout } = printNotes({
    'apps/kv-server': '## 1.1.0\n\n- Everywhere.\n\n## 1.0.0\n\n- Old.',
    'packages/a': '## 1.1.0\n\n### Minor Changes\n\n- Own.\n  - Detail.\n- Both.\n- Everywhere.',
    'packages/b': '## 1.1.0\n\n- Everywhere.\n\n### Patch Changes\n\n- Both.',
  })
  expect(stdout.split('\n\n')).toEqual([
    '## All packages',
    '- Everywhere.',
    '## `a`, `b`',
    '- Both.',
    '## `a`',
    '- Own.\n  - Detail.\n',
  ])
})

test('empty release notes are an error', () => {
  const { status, stderr } = printNotes({
    'apps/kv-server': '## 1.1.0\n\n## 1.0.0\n\n- Old.',
    'packages/a': '## 1.0.0\n\n- Old.',
  })
  expect(stderr).toContain('no changelog has an entry for the current version')
  expect(status).toBe(1)
})
