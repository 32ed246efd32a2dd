import { expect, test } from 'vitest'
import { describeUsage } from '../src/config.ts'

test('the usage lists only the flags that a demo accepts', () => {
  const usage = { name: 'example', scripted: 'run a script' }
  expect(describeUsage(usage)).toContain('--storage NAME')
  const custom = describeUsage({ ...usage, hasFixedStorage: true, files: { import: 'a database' } })
  expect(custom).toContain('--import FILE')
  expect(custom).not.toContain('--storage')
})
