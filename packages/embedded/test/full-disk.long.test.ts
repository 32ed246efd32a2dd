import { open } from 'node:fs/promises'
import { eventually, until } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test, vi } from 'vitest'
import { listKeys, newDirectory, start } from './support.ts'

vi.mock('node:fs/promises', { spy: true })

test('a full disk allows restarts, reads and deletes, but blocks puts until space is freed', async () => {
  const location = await newDirectory()
  const first = await start({ location })
  await first.client.put('a', '1')
  await first.client.put('b', '2')
  const actual = await vi.importActual<{ open: typeof open }>('node:fs/promises')
  const full = Object.assign(new Error('no space left on device'), { code: 'ENOSPC' })
  vi.mocked(open).mockImplementation((path, flags, mode) =>
    String(flags).startsWith('w') ? Promise.reject(full) : actual.open(path, flags, mode),
  )
  onTestFinished(() => void vi.mocked(open).mockReset())
  const stuck = first.member.node.snapshot()
  await Promise.race([stuck, until(() => first.member.health().warnings.length > 0)])
  await Promise.all([first.close(), Promise.allSettled([stuck])])

  const second = await start({ location })
  const { client, member } = second
  const snapshot = member.node.snapshot()
  await eventually(() => expect(member.health().warnings).toEqual(['the disk is full']))
  await expect(client.put('c', '3')).rejects.toThrow('database space exceeded')
  await client.delete('a')
  expect(await listKeys(second)).toEqual(['b'])
  vi.mocked(open).mockReset()
  await snapshot
  await client.put('c', '3')
})
