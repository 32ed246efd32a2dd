import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const main = fileURLToPath(new URL('../dist/main.js', import.meta.url))

test('data stays consistent after a crash, a rolling upgrade and overload', async ({ signal }) => {
  // Whether the overload causes rejections depends on the machine's load. The tests of `tables` cover them.
  const args = [main, '--kills', '1', '--timeout-ms', '10000']
  const { stdout } = await promisify(execFile)(process.execPath, args, { signal })
  expect(stdout).toMatch(
    /was killed.*version 2.*refused \d.*add up: [1-9]\d* orders.*own customer, and got one mail/s,
  )
}, 240_000)
