import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { bootstrapMembership, ORIGIN } from '@coracle/raft-core'
import { beforeEach, expect, test } from 'vitest'
import {
  fileStateFiles,
  fileStorage,
  isDirectoryInUse,
  isFileStorage,
  salvageEntries,
} from '../src/index.ts'

let location: string
beforeEach(async () => {
  location = await mkdtemp(join(tmpdir(), 'storage-file-'))
  return () => rm(location, { recursive: true })
})

test.each([fileStorage, fileStateFiles])(
  '%o rejects invalid options and names them in the error',
  (open) => {
    expect(() => open(location as never)).toThrow('options must be an object, not string')
    expect(() => open({ location, fsync: '' as never })).toThrow('fsync must be a boolean')
    expect(() => open({ location, waitForSpace: true as never })).toThrow('waitForSpace must be')
  },
)

test('directory helpers reject invalid arguments instead of returning false', async () => {
  const options = { location } as never
  await expect(isDirectoryInUse(options)).rejects.toThrow('location must be')
  await expect(isFileStorage(options)).rejects.toThrow('location must be')
  await expect(salvageEntries(location, 5 as never)).rejects.toThrow('position must be')
})

test('state files reject invalid chunks and ranges, and remain usable', async () => {
  await using files = fileStateFiles({ location })
  for (const chunk of ['text', new ArrayBuffer(1), 7])
    await expect(files.write('a', Readable.from([chunk]))).rejects.toThrow('must be a Uint8Array')
  await files.write('a', Readable.from([Uint8Array.of(7)]))
  expect(() => files.read('a', 0, undefined as never)).toThrow('length must be a number')
  expect(() => files.readNow('a', -1, 1)).toThrow('offset must be')
  expect(files.readNow('a', 0, Infinity)).toEqual(Uint8Array.of(7))
})

test('rejects non-Uint8Array data and remains usable', async () => {
  await using storage = fileStorage({ location })
  await storage.load()
  const append = async (data: unknown): Promise<void> =>
    storage.append({
      reset: null,
      hardState: null,
      entries: [{ index: 1, term: 1, type: 'command', data: data as never }],
    })
  await expect(append(new ArrayBuffer(1))).rejects.toThrow('must be a Uint8Array')
  const meta = { position: ORIGIN, membership: bootstrapMembership([]), membershipIndex: 0 }
  await expect(storage.writeSnapshot(meta, Readable.from(['text']))).rejects.toThrow(
    'must be a Uint8Array',
  )
  await append(Uint8Array.of(7))
  const [entry] = await storage.entries(1, 2, { maxBytes: 1 })
  expect(entry?.data[0]).toBe(7)
})

test('closing during load releases the directory lock, and later calls fail', async () => {
  const first = fileStorage({ location })
  await Promise.all([first.load(), first.close(), first.close()])
  await expect(first.readSnapshot()).rejects.toMatchObject({ code: 'STOPPED' })
  await using second = fileStorage({ location })
  expect((await second.load()).lastIndex).toBe(0)
})
