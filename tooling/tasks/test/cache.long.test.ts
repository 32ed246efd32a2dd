/**
 * Checks that turbo reruns every task affected by a file change, even with caching and `--affected`
 * enabled.
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync, cpSync, existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ROOT } from '@coracle/tooling-vitest/workspace'
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest'

let copy: string
let baseline: Map<string, string>

function run(program: string, args: string[]): string {
  const env = {
    PATH: process.env['PATH'],
    HOME: join(copy, '.turbo'),
    TURBO_SCM_BASE: 'HEAD',
    TURBO_TELEMETRY_DISABLED: '1',
  }
  return execFileSync(program, args, {
    cwd: copy,
    env,
    encoding: 'utf8',
    stdio: 'pipe',
    maxBuffer: 2 ** 28,
  })
}

/** Returns the cache key of each task that turbo would run. */
function cacheKeys(...options: string[]): Map<string, string> {
  const turbo = join(ROOT, 'node_modules/turbo/bin/turbo')
  const args = [turbo, 'run', 'build', 'test', 'lint', 'typecheck', '--dry=json', ...options]
  const { tasks } = JSON.parse(run(process.execPath, args)) as {
    tasks: { taskId: string; hash: string }[]
  }
  return new Map(tasks.map(({ taskId, hash }) => [taskId.replace('@coracle/', ''), hash]))
}

beforeAll(() => {
  copy = mkdtempSync(join(tmpdir(), 'coracle-cache-'))
  const files = execFileSync('git', ['ls-files', '-co', '--exclude-standard'], {
    cwd: ROOT,
    encoding: 'utf8',
  })
  for (const file of files.trim().split('\n'))
    if (existsSync(join(ROOT, file))) cpSync(join(ROOT, file), join(copy, file))
  run('git', ['init'])
  run('git', ['add', '.'])
  run('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '-qm', 'copy'])
  baseline = cacheKeys()
})
afterEach(() => void run('git', ['checkout', '.']))
afterAll(() => rmSync(copy, { recursive: true }))

test.each([
  [
    'packages/raft-core/src/index.ts',
    ['storage-memory#test', 'storage-memory#lint', 'replica#typecheck', 'server#build'],
  ],
  ['packages/etcd-protocol/src/index.ts', ['etcd-client#test', 'demo-scheduler#test']],
  ['packages/grpc-server/src/index.ts', ['coordination#test', 'tables#test', 'sim#test']],
  ['packages/test-fixtures/src/tables/index.ts', ['tables#test', 'sim#build']],
  ['packages/test-clock/src/index.ts', ['cluster#test']],
  ['tooling/test-support/waiting.ts', ['transport-tcp#test', 'chaos#build']],
  ['tooling/vitest/setup.js', ['raft-core#test']],
  ['apps/kv-server/src/main.ts', ['server#test', 'demo-kv#test', 'tooling-tasks#test']],
  ['apps/console/src/main.tsx', ['server#build', 'server#test']],
  ['apps/docs/core/options.md', ['raft-core#test', 'tooling-tasks#test']],
  ['.oxlintrc.json', ['raft-core#lint']],
])('changing the file %s reruns the tasks %j', (file, tasks) => {
  appendFileSync(join(copy, file), '\n')
  const affected = cacheKeys('--affected')
  expect(
    tasks.filter((task) => affected.has(task) && affected.get(task) !== baseline.get(task)),
  ).toEqual(tasks)
})

test("changing a test file does not trigger builds or other packages' tests", () => {
  appendFileSync(join(copy, 'packages/storage-memory/test/conformance.test.ts'), '\n')
  const keys = cacheKeys()
  const tasks = ['storage-memory#test', 'storage-memory#build', 'cluster#test', 'server#build']
  expect(tasks.filter((task) => keys.get(task) !== baseline.get(task))).toEqual([
    'storage-memory#test',
  ])
})

test('changing replica does not affect packages that do not use it', () => {
  appendFileSync(join(copy, 'packages/replica/src/index.ts'), '\n')
  const affected = [...cacheKeys('--affected').keys()]
  const tasks = ['replica#test', 'tables#test', 'etcd-client#test', 'coordination#test']
  expect(tasks.filter((task) => affected.includes(task))).toEqual(['replica#test'])
})
