/** Tests files that cannot be renamed or deleted, because another program has them open. */
import { mkdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { bootstrapMembership, ORIGIN } from '@coracle/raft-core'
import { expect, test, vi } from 'vitest'
import { fileStateFiles } from '../src/index.ts'
import { filesIn, smallStorage, testDirectory } from './support.ts'

vi.mock('node:fs/promises', { spy: true })

const directory = testDirectory()
const META = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
const chunks = () => Readable.from([Buffer.of(7)])

function makeBusyOnce(): Disposable {
  const error = Object.assign(new Error('resource busy or locked'), { code: 'EBUSY' })
  for (const call of [rename, rm]) vi.mocked(call).mockRejectedValueOnce(error)
  return vi.spyOn(process, 'platform', 'get').mockReturnValue('win32')
}

test('a snapshot waits for busy files on Windows', async () => {
  const onError = vi.fn()
  await using storage = smallStorage(directory.data, { onError })
  await storage.load()
  using _ = makeBusyOnce()
  await storage.writeSnapshot(META, chunks())
  expect(onError).not.toHaveBeenCalled()
})

test('state files wait for busy files on Windows', async () => {
  await using files = fileStateFiles({ location: directory.data, fsync: false })
  await files.write('a', chunks())
  using _ = makeBusyOnce()
  await files.write('b', chunks())
  await files.remove('a')
  expect(await files.names()).toEqual(['b'])
})

test.each(['log', 'snapshot'])('a %s file that cannot be deleted is not reused', async (kind) => {
  await using created = smallStorage(directory.data)
  await created.load()
  await created.close()
  // Like a busy file, a directory can be neither deleted nor opened for writing.
  await mkdir(join(directory.data, `${kind}-2`))
  await using storage = smallStorage(directory.data, { onError() {} })
  await storage.load()
  const entry = { index: 1, term: 1, type: 'command', data: Buffer.alloc(100_000) } as const
  await storage.append({ reset: null, entries: [entry], hardState: null })
  await storage.writeSnapshot(META, chunks())
  await storage.writeSnapshot(META, chunks())
  expect(await filesIn(directory.data)).toContain(`${kind}-3`)
})

test('an unused file that cannot be deleted causes a warning, also at the next start', async () => {
  const onError = vi.fn()
  using _ = vi.mocked(rm).mockImplementation(async (path) => {
    if (String(path).endsWith('snapshot-1')) throw new Error('input/output error')
  })
  await using storage = smallStorage(directory.data, { onError })
  await storage.load()
  await storage.writeSnapshot(META, chunks())
  await storage.writeSnapshot(META, chunks())
  await storage.close()
  await using reopened = smallStorage(directory.data, { onError })
  await reopened.load()
  const warning = [{ message: expect.stringContaining('file snapshot-1') }, { isFatal: false }]
  expect(onError.mock.calls).toMatchObject([warning, warning])
  expect(await filesIn(directory.data)).toContain('snapshot-1')
})
