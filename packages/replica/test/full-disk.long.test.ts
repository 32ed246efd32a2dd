import { open } from 'node:fs/promises'
import { expect, test, vi } from 'vitest'
import { counter, directory, startInRealTime } from './support.ts'

vi.mock('node:fs/promises', { spy: true })

test('skips the shutdown snapshot on a full disk without losing data', async () => {
  const location = await directory()
  const replica = await startInRealTime(counter, { location })
  await replica.commands.add(5)
  vi.mocked(open).mockRejectedValue(Object.assign(new Error('no space'), { code: 'ENOSPC' }))
  await replica.close().finally(() => vi.mocked(open).mockReset())
  const { commands } = await startInRealTime(counter, { location })
  expect(await commands.add(1)).toBe(6)
})
