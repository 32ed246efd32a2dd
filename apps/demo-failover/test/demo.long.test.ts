import { execFile } from 'node:child_process'
import { mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'

const main = join(import.meta.dirname, '../dist/main.js')

test('the demo reports no lost writes and removes its temporary files', async ({ signal }) => {
  // Use a private temporary directory so that concurrent runs do not affect the cleanup check.
  const temporary = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  onTestFinished(() => rm(temporary, { recursive: true }))
  const env = { ...process.env, TMPDIR: temporary }
  const { stdout } = await promisify(execFile)(process.execPath, [main], { env, signal })
  expect(stdout.trimEnd().split('\n').at(-1)).toMatch(
    /^No acknowledged write was lost: .* all 1200 /,
  )
  expect(stdout).toContain('1200 found, 0 lost')
  expect(await readdir(temporary)).toEqual([])
})
