import { join } from 'node:path'
import { expect, test } from 'vitest'
import { buildsFor } from '../fresh-builds.js'
import { ROOT, withDependencies } from '../workspace.js'

test.each([
  ['packages/raft-core', []],
  ['packages/etcd-client', ['apps/kv-server']],
  ['apps/kv-server', ['apps/kv-server']],
  ['apps/sim', ['apps/sim']],
  ['tooling/tasks', expect.arrayContaining(['packages/raft-core', 'packages/tables'])],
])('the long tests of %s wait for the builds that they may run', (folder, builds) => {
  expect(buildsFor([join(ROOT, folder, 'test/any.long.test.ts')])).toEqual(builds)
})

test('quick tests wait for no build but that of the server', () => {
  const folders = ['apps/kv-server', 'apps/sim', 'tooling/tasks']
  const files = folders.map((folder) => join(ROOT, folder, 'test/any.test.ts'))
  expect(buildsFor(files)).toEqual(['apps/kv-server'])
})

test('a package is built with what it ships with, and not with what its tests use', () => {
  expect(withDependencies(['packages/coordination'])).toEqual([
    'packages/coordination',
    'packages/etcd-client',
    'packages/etcd-protocol',
  ])
})
