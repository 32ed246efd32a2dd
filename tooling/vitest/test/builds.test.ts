import { join } from 'node:path'
import { expect, test } from 'vitest'
import { requiredBuilds } from '../global-setup.js'
import { ROOT } from '../workspace.js'

test.each([
  ['packages/raft-core', [], []],
  ['packages/coordination', [], ['apps/kv-server']],
  ['apps/kv-server', ['apps/kv-server'], ['apps/kv-server']],
  ['apps/playground', [], ['apps/playground']],
  ['tooling/tasks', [], ['packages/*', 'apps/kv-server']],
])('selects the packages to build before testing %s', (folder, quick, long) => {
  expect(requiredBuilds([join(ROOT, folder, 'test/any.test.ts')])).toEqual(quick)
  expect(requiredBuilds([join(ROOT, folder, 'test/any.long.test.ts')])).toEqual(long)
})
