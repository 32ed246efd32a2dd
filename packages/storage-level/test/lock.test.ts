import { constants, open } from 'node:fs'
import { cp, mkdir, mkdtemp, rm, symlink } from 'node:fs/promises'
import { Server } from 'node:net'
import { type as systemName, tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { ClassicLevel } from 'classic-level'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { levelStorage, sharedLevelStorage } from '../src/index.ts'
import { lockDirectory } from '../src/lock.ts'
import { entries } from './memory-disk.ts'
import { openInOtherProcess } from './other-process.ts'

vi.mock('node:fs', { spy: true })
vi.mock('node:os', { spy: true })

const LOCKED = { code: 'LOCKED' }

let root = ''
let location = ''
beforeEach(async (context) => {
  context.skip(process.platform === 'win32', 'Windows has no fcntl locks')
  root = await mkdtemp(join(tmpdir(), 'storage-level-'))
  location = join(root, 'data')
  return () => rm(root, { recursive: true })
})

afterEach(() => void vi.resetAllMocks())

async function load(path = location) {
  const storage = levelStorage({ location: path, fsync: false })
  await storage.load()
  return storage
}

async function createLink(): Promise<string> {
  await symlink(location, join(root, 'link'))
  return join(root, 'link')
}

test('a directory stays locked after its process has tried to open it again, and has copied it', async () => {
  await using _ = await load()
  await expect(load()).rejects.toMatchObject(LOCKED)
  await cp(location, join(root, 'copy'), { recursive: true })
  await (await load(join(root, 'copy'))).close()
  expect(await openInOtherProcess(location)).toBe('LOCKED')
})

test('the error for a locked directory prints no null byte', async () => {
  await using _ = await load()
  const printed = await load().catch(inspect)
  expect(printed).toContain('LOCKED')
  expect(printed).not.toContain('\0')
})

test('a shared directory is locked for another copy of the package that uses a symbolic link', async () => {
  await using disk = sharedLevelStorage({ location, fsync: false })
  await disk.list()
  vi.resetModules()
  const copy = await import('../src/index.ts')
  await using other = copy.sharedLevelStorage({ location: await createLink(), fsync: false })
  await expect(other.list()).rejects.toMatchObject(LOCKED)
  await disk.close()
  expect(await other.list()).toEqual([])
})

test('a write fails after a program that ignores the lock has opened the directory', async () => {
  await using storage = await load()
  const other = new ClassicLevel(await createLink())
  await other.open()
  await other.close()
  await expect(storage.append(entries(1, 2))).rejects.toThrow('opened by another process')
})

test('a write succeeds if the path of the directory is temporarily unusable', async () => {
  await mkdir(location)
  const link = await createLink()
  await using storage = await load(link)
  // Unlike a denied permission, a loop also affects root.
  await rm(link)
  await symlink(link, link)
  await expect(storage.append(entries(1, 2))).resolves.toBeUndefined()
})

test("a process that may not create sockets gets a warning, and uses the engine's lock", async () => {
  vi.mocked(systemName).mockReturnValue('Linux')
  vi.spyOn(Server.prototype, 'listen').mockImplementation(() => {
    throw Object.assign(new Error('permission denied'), { code: 'EACCES' })
  })
  const warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  await using _ = await load()
  expect(String(warn.mock.lastCall?.[0])).toContain("has only the engine's lock")
  await expect(load()).rejects.toMatchObject(LOCKED)
})

test('on macOS, a directory is in use if opening it with O_EXLOCK would block', async () => {
  vi.mocked(systemName).mockReturnValue('Darwin')
  vi.mocked(open).mockImplementationOnce(() => {
    throw Object.assign(new Error('resource temporarily unavailable'), { code: 'EAGAIN' })
  })
  await expect(lockDirectory(root)).rejects.toMatchObject(LOCKED)
  expect(open).toHaveBeenLastCalledWith(root, 0x20 | constants.O_NONBLOCK, expect.anything())
})
