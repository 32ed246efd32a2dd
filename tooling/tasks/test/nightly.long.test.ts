/** Tests the scripts in `.ci` on a copy whose commands are replaced with stubs. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { appendFileSync, cpSync, existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ROOT } from '@coracle/tooling-vitest/workspace'
import { describe, expect, onTestFinished, test } from 'vitest'

/** Starts the script. `stubs` is shell code that redefines functions of `steps.sh`. */
function start(args: string, stubs = '', script = 'nightly') {
  const copy = mkdtempSync(join(tmpdir(), 'coracle-nightly-'))
  onTestFinished(() => rmSync(copy, { recursive: true }))
  cpSync(join(ROOT, '.ci'), join(copy, '.ci'), { recursive: true })
  const defaults = 'prepare() { :; }; pnpm() { :; }; simulate() { :; }; on_node() { "${@:2}"; }'
  appendFileSync(join(copy, '.ci/steps.sh'), `${defaults}\n${stubs}\n`)
  const child = spawn(join(copy, '.ci', script), args.split(' ').filter(Boolean), {
    env: { ...process.env, TMPDIR: copy },
  })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (data) => (output += data))
  // `close` also waits for every process that inherited the output.
  const result = once(child, 'close').then(([code]) => ({ code: code as unknown, output }))
  return { child, copy, result }
}

const run = (args: string, stubs?: string) => start(args, stubs).result
const list = async (args: string) => (await run(`--list ${args}`)).output.trim().split('\n')
const jobsIn = (output: string) => [...new Set(output.match(/(?<=^\[)[\w-]+/gm))]
const PRINT_STEPS = 'step() { echo "${@:2}" | tee -a "$scratch/steps"; }'

test.runIf(process.platform === 'linux')('.ci/run stops if the static checks fail', async () => {
  const { code, output } = await start('', 'pnpm() { [ $1 != check ]; }', 'run').result
  expect([code, output.split('=== all steps')[1]?.match(/^ +\d+ s +\w+/gm)]).toEqual([
    1,
    [expect.stringContaining('FAILED')],
  ])
})

describe.runIf(process.platform === 'linux')('.ci/nightly', () => {
  test('runs every listed job in order by default', async () => {
    const { code, output } = await run('', PRINT_STEPS)
    expect(jobsIn(output)).toEqual((await list('')).map((line) => line.split(' ')[0]))
    expect(code).toBe(0)
  })

  test('selects the required jobs and named jobs, each once', async () => {
    const required = (await list('')).filter((line) => line.endsWith(' (required)'))
    expect(required).toContain('chart (required)')
    expect(await list('soak-server --required chart')).toEqual([...required, 'soak-server'])
  })

  test('the mutant jobs together run every mutant once', async () => {
    const jobs = (await list('')).filter((name) => name.startsWith('mutants-'))
    const stubs = `cd '${ROOT}'; xargs() { sed 's/^/mutant /'; }`
    const { output } = await run(jobs.join(' '), stubs)
    const patches = output.match(/(?<=\] mutant ).*/g)?.map((name) => `${name}.patch`)
    expect(patches?.toSorted()).toEqual(readdirSync(join(ROOT, 'apps/sim/mutations')).toSorted())
  })

  test('simulates new seeds in every run, and prints them', async () => {
    const firstSeed = async () => {
      const { output } = await run('seeds-tables', 'simulate() { echo "$@"; }')
      const [seed] = /(?<=--from )\d+/.exec(output) ?? expect.unreachable()
      expect(output.split('=== all steps')[1]).toContain(`seeds of tables from ${seed}`)
      return seed
    }
    expect(await firstSeed()).not.toBe(await firstSeed())
  })

  test('the slow tests exist, and include none of the core packages', async () => {
    const { output } = await run('slow-tests', PRINT_STEPS)
    const files = output.match(/\S+\.test\.ts/g) ?? expect.unreachable()
    expect(files.filter((file) => !existsSync(join(ROOT, file)))).toEqual([])
    expect(files.join()).not.toMatch(/packages\/(raft-core|kv-state-machine|storage-|transport-)/)
  })

  test.each([
    ['chaos soak', 'unknown job or option: soak'],
    ['--parallel 0', '--parallel needs a positive integer'],
    ['--parallel', '--parallel needs a positive integer'],
  ])('rejects the arguments "%s" before it runs a step', async (args, message) => {
    const { code, output } = await run(args, PRINT_STEPS)
    expect([code, output.split('\n')[0]]).toEqual([2, message])
  })

  test('runs jobs concurrently, each in its own directory', async () => {
    const meet = `simulate() {
      touch "$work/here"
      until [ "$(ls "$scratch"/jobs/*/here | wc -l)" = 2 ]; do sleep 0.01; done
    }`
    expect((await run('--parallel 2 seeds-raft seeds-tables', meet)).code).toBe(0)
  })

  test('a failed step fails the run, but does not stop later steps or jobs', async () => {
    const { code, output } = await run(
      'seeds-backup seeds-operator',
      'simulate() { [ $3 != backup ]; }',
    )
    const summary = output.split('=== all steps')[1]
    expect(summary).toMatch(
      /FAILED +seeds-backup: .*\n.*ok +seeds-backup: .*\n.*ok +seeds-operator/,
    )
    expect(code).toBe(1)
  })

  test('a killed job fails the run', async () => {
    const { code, output } = await run('seeds-raft', 'simulate() { kill -KILL 0; }')
    expect(output).toContain('failed: seeds-raft did not finish')
    expect(code).toBe(1)
  })

  test.each(['SIGINT', 'SIGTERM'] as const)('%s stops all jobs and cleans up', async (signal) => {
    const hang = 'simulate() { touch "started-$3"; sleep 600; }'
    const { child, copy, result } = start('--parallel 2 seeds-raft seeds-tables seeds-backup', hang)
    const files = () => readdirSync(copy).toSorted()
    await expect.poll(files).toEqual(expect.arrayContaining(['started-kv', 'started-tables']))
    child.kill(signal)
    expect((await result).code).not.toBe(0)
    expect(files()).toEqual(['.ci', 'started-kv', 'started-tables'])
  })
})
