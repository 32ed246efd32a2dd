/** Tests the container entry point with a `coracle` stub that prints its arguments. */
import { spawnSync } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { COMMANDS } from '../src/commands.ts'

const ENTRY_POINT = fileURLToPath(new URL('../deploy/image/coracle-entrypoint', import.meta.url))

test('the container entry point forwards its arguments, with or without a leading program name', async () => {
  const bin = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  onTestFinished(() => rm(bin, { recursive: true }))
  await writeFile(join(bin, 'coracle'), '#!/bin/sh\necho "$@"\n', { mode: 0o700 })
  const run = (...args: string[]): string =>
    spawnSync(ENTRY_POINT, args, { env: { PATH: bin }, encoding: 'utf8' }).stdout.trim()
  const words = ['--version', ...COMMANDS.keys()]
  expect(words.map((word) => run(word))).toEqual(words)
  expect(run('coracle', 'get', 'key')).toBe('get key')
})
