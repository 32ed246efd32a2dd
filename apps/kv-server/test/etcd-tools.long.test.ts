/** Tests the names `etcdctl` and `etcdutl`, which the container image links to the program. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import manifest from '../package.json' with { type: 'json' }
import { builtProgram } from './support/members.ts'

const bin = mkdtempSync(join(tmpdir(), 'coracle-test-'))
afterAll(() => rmSync(bin, { recursive: true }))
for (const name of ['etcdctl', 'etcdutl']) symlinkSync(builtProgram('main'), join(bin, name))

test.each([
  ['etcdctl version', 0, /^etcdctl version: 3\.\d+\.\d+\nAPI version: 3\.\d+\ncoracle /],
  ['etcdctl --endpoints a get --help', 0, /^Usage: coracle get/],
  ['etcdutl help', 0, /commands are help, snapshot, version/],
  ['etcdutl --data-dir new snapshot restore missing.db', 1, /missing\.db/],
  ['etcdutl --timeout 5s snapshot status missing.db', 1, /missing\.db/],
  // Under its own name, the program would start a member or migrate the directory.
  ['etcdctl --debug', 2, /a command is required/],
  ['etcdutl migrate --data-dir old', 2, /etcdutl migrate is not supported/],
  ['etcdctl make-mirror b', 2, /etcdctl make-mirror is not supported/],
])('%s exits with %i', (line, status, output) => {
  const options = { cwd: bin, encoding: 'utf8', timeout: 30_000 } as const
  const run = spawnSync(process.execPath, line.split(' '), options)
  expect(run.stdout + run.stderr).toMatch(output)
  expect(run.status).toBe(status)
})

test("the npm package does not install etcd's names", () => {
  expect(Object.keys(manifest.bin)).toEqual(['coracle'])
})
