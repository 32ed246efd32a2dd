/** Tests that unsupported directory fsync is distinguished from real I/O errors. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, expect, test, vi } from 'vitest'
import { syncDirectory } from '../src/index.ts'

afterEach(() => {
  vi.restoreAllMocks()
  syncBuiltinESMExports()
})

/** Makes `fsync` fail with this code, and counts its calls. */
function failFsync(code: string): { readonly callCount: () => number } {
  const error = Object.assign(new Error(`${code}: fsync`), { code })
  const fsync = vi.spyOn(fs, 'fsync').mockImplementation((_descriptor, done) => done(error))
  syncBuiltinESMExports()
  return { callCount: () => fsync.mock.calls.length }
}

test.each(['EPERM', 'EISDIR', 'EINVAL', 'ENOTSUP'])(
  'ignores %s, which means directory fsync is unsupported',
  async (code) => {
    const system = failFsync(code)
    await syncDirectory(tmpdir())
    expect(system.callCount()).toBe(1)
  },
)

test.each(['EIO', 'ENOSPC'])('propagates %s', async (code) => {
  failFsync(code)
  await expect(syncDirectory(tmpdir())).rejects.toMatchObject({ code })
})

test('rejects if the directory does not exist', async () => {
  await expect(syncDirectory(join(tmpdir(), 'coracle', 'nowhere'))).rejects.toMatchObject({
    code: 'ENOENT',
  })
})
