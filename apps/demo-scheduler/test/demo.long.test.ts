import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, test } from 'vitest'

const main = join(import.meta.dirname, '../dist/main.js')

test('a standby takes over with a higher fencing token and misses no scheduled run', async () => {
  const { stdout } = await promisify(execFile)(process.execPath, [main])
  const runs = [...stdout.matchAll(/process (\d+) ran (\S+) with token (\d+)/g)].map(
    ([, pid, tick, token]) => ({ pid, tick: Date.parse(tick!), token: Number(token) }),
  )
  const killed = runs.find(({ pid }) => stdout.includes(`kill -9 ${pid}\n`))!
  expect(runs.at(-1)!.pid).not.toBe(killed.pid)
  expect(runs.at(-1)!.token).toBeGreaterThan(killed.token)
  const ticks = [...new Set(runs.map(({ tick }) => tick))].sort((a, b) => a - b)
  expect(ticks).toEqual(ticks.map((_, i) => ticks[0]! + i * 1_000))
})
