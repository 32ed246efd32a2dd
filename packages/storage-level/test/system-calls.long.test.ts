/** Fails each file operation of the real engines, and then restarts. Needs Linux with glibc, and `cc`. */
import { execFile, spawnSync } from 'node:child_process'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { FROM_SOURCES } from '@coracle/tooling-test-support'
import { beforeAll, describe, expect, test } from 'vitest'
import { hasRocksDb } from './rocksdb.ts'
import type { Scenario } from './system-calls/trials.ts'

const run = promisify(execFile)
const cwd = join(import.meta.dirname, 'system-calls')
const canInject = process.platform === 'linux' && spawnSync('cc', ['--version']).status === 0

describe.skipIf(!canInject)('no acknowledged write is lost', { timeout: 300_000 }, () => {
  let root = ''
  beforeAll(async () => {
    root = await mkdtemp(join(tmpdir(), 'storage-level-'))
    await run('cc', ['-shared', '-fPIC', '-o', join(root, 'faults.so'), 'faults.c', '-ldl'], {
      cwd,
    })
    return () => rm(root, { recursive: true })
  })

  async function countSteps(scenario: Scenario): Promise<number> {
    const args = [
      ...FROM_SOURCES,
      'trials.ts',
      await mkdtemp(join(root, 'run-')),
      JSON.stringify(scenario),
    ]
    const env = { ...process.env, LD_PRELOAD: join(root, 'faults.so') }
    const { stdout, stderr } = await run(process.execPath, args, { cwd, env }).catch(
      // RocksDB's binding fails the process if a database could not be closed.
      (output: { stdout: string; stderr: string }) => output,
    )
    if (stdout === '') throw new Error(stderr.replaceAll(/^rocksdb-js .*\n/gm, ''))
    return Number(stdout)
  }

  test.each<Scenario>([
    { fault: 'crash', logs: 0 },
    { fault: 'error', logs: 2 },
    { fault: 'crash', logs: 2, lacksLinks: true },
    { fault: 'crash', logs: 2, rollsBack: true },
    { fault: 'crash', logs: 2, hasUnreadableLog: true },
    { fault: 'error', logs: 0 },
    { fault: 'error', logs: 1, isShared: true },
    { fault: 'crash', logs: 1, hasUnreadableLog: true, rollsBack: true },
  ])('by LevelDB with %j', async (scenario) => {
    expect(await countSteps(scenario)).toBeGreaterThan(30)
  })

  test.skipIf(!hasRocksDb).each<Scenario>([
    { fault: 'crash', logs: 1, isShared: true },
    { fault: 'crash', logs: 0 },
    { fault: 'error', logs: 1 },
  ])('by RocksDB with %j', async (scenario) => {
    expect(await countSteps({ ...scenario, isRocksDb: true })).toBeGreaterThan(30)
  })
})
