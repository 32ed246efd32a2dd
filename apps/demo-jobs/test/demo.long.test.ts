import { execFileSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, test, vi } from 'vitest'

const main = join(import.meta.dirname, '../src/main.ts')
let runs = 0

/** Runs the program and returns its output lines. */
async function run(...args: readonly string[]): Promise<readonly string[]> {
  const lines: string[] = []
  const log = vi.spyOn(console, 'log').mockImplementation((line: string) => lines.push(line))
  runs += 1
  const { argv } = process
  process.argv = [...argv.slice(0, 2), ...args]
  try {
    // A unique query string makes Vitest re-evaluate the module while keeping its imports cached.
    await import(`${main}?run=${runs}`)
  } finally {
    process.argv = argv
    log.mockRestore()
  }
  return lines
}

test('recovers jobs from snapshots and the log after a restart', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'demo-jobs-'))
  try {
    const [first = ''] = await run(directory, 'add', 'paint', 'the', 'boat')
    const id = first.replace('job ', '')
    expect(await run(directory, 'take', 'alice')).toEqual([first, `${id}: paint the boat (alice)`])
    for (let restart = 0; restart < 5; restart++)
      expect(await run(directory)).toEqual([`${id}: paint the boat (alice)`])
    expect(await run(directory, 'finish', id)).toEqual([first])
    expect(await run(directory, 'finish', id)).toEqual(['no such job'])
  } finally {
    await rm(directory, { recursive: true })
  }
})

test('without arguments, the demo adds two jobs and assigns the first', () => {
  const output = execFileSync(process.execPath, [join(import.meta.dirname, '../dist/tour.js')])
  expect(String(output)).toMatch(/paint the boat \(worker-1\)\n\d+: buy oars \(free\)\n$/)
})

test.each(['--help', 'add oars', 'jobs ad oars'])('prints usage for the arguments "%s"', (line) => {
  const args = [join(import.meta.dirname, '../dist/tour.js'), ...line.split(' ')]
  expect(() => execFileSync(process.execPath, args, { stdio: 'pipe' })).toThrow('Usage:')
})
