import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const main = fileURLToPath(new URL('../dist/main.js', import.meta.url))

test('no seat is sold twice across a crash, a membership change and an upgrade', async ({
  signal,
}) => {
  const { stdout } = await promisify(execFile)(process.execPath, [main, '--kills', '1'], { signal })
  expect(stdout).toMatch(/switched to version 2.* [1-9]\d* seats sold, none of them twice/s)
}, 240_000)
