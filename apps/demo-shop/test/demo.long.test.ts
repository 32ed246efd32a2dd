import { execFile } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const main = fileURLToPath(new URL('../dist/main.js', import.meta.url))

test('the books add up after a kill, a deployment and an overload', async ({ signal }) => {
  const { stdout } = await promisify(execFile)(process.execPath, [main, '--kills', '1'], { signal })
  expect(stdout).toMatch(
    /was killed.*version 2.*refused [1-9].*add up: [1-9]\d* orders.*own customer, and got one mail/s,
  )
}, 240_000)
