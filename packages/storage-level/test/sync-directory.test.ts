/** Tests that unsupported directory fsync is distinguished from real I/O errors. */
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { tmpdir } from 'node:os'
import nodePath, { dirname, join } from 'node:path'
import { fsyncPath } from '@coracle/raft-core/internal/node'
import { afterEach, expect, onTestFinished, test, vi } from 'vitest'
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

test('closes the directory even if the sync fails', async () => {
  const close = vi.spyOn(fs, 'close')
  failFsync('EIO')
  await expect(syncDirectory(tmpdir())).rejects.toMatchObject({ code: 'EIO' })
  expect(close).toHaveBeenCalledOnce()
})

function createNestedDirectory(): { readonly root: string; readonly data: string } {
  const root = fs.mkdtempSync(join(tmpdir(), 'storage-level-'))
  onTestFinished(() => fs.rmSync(root, { recursive: true }))
  const data = join(root, 'real/data')
  fs.mkdirSync(data, { recursive: true })
  return { root, data }
}

/** Collects the inode of each synced directory. The sync of `failing.path` fails. */
function watchSyncs(failing?: { readonly path: string; readonly code: string }): bigint[] {
  const inodes: bigint[] = []
  vi.spyOn(fs, 'fsync').mockImplementation((descriptor, done) => {
    const { ino } = fs.fstatSync(descriptor, { bigint: true })
    inodes.push(ino)
    const fails = failing !== undefined && ino === fs.statSync(failing.path, { bigint: true }).ino
    done(fails ? Object.assign(new Error('fsync'), { code: failing.code }) : null)
  })
  syncBuiltinESMExports()
  return inodes
}

test('the ancestors of a data directory are synced, on both sides of a symbolic link', async (context) => {
  context.skip(process.platform === 'win32', 'Windows needs a privilege for symbolic links')
  const { root, data } = createNestedDirectory()
  const link = join(root, 'links/data')
  fs.mkdirSync(dirname(link))
  fs.symlinkSync(data, link)
  const synced = watchSyncs()
  await fsyncPath(fs, nodePath, link)
  for (const path of [link, join(root, 'links'), join(root, 'real'), root, dirname(root)])
    expect(synced).toContain(fs.statSync(path, { bigint: true }).ino)
})

test.each(['EACCES', 'EROFS', 'ERR_ACCESS_DENIED'])(
  '%s is ignored for an ancestor, but not for the data directory',
  async (code) => {
    const { root, data } = createNestedDirectory()
    watchSyncs({ path: root, code })
    await fsyncPath(fs, nodePath, data)
    await expect(fsyncPath(fs, nodePath, root)).rejects.toMatchObject({ code })
  },
)

test('an I/O error of an ancestor is propagated', async () => {
  const { root, data } = createNestedDirectory()
  watchSyncs({ path: root, code: 'EIO' })
  await expect(fsyncPath(fs, nodePath, data)).rejects.toMatchObject({ code: 'EIO' })
})
