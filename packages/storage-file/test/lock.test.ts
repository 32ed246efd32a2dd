/** Tests directory locking on simulated platforms and file systems. */
import { spawnSync } from 'node:child_process'
import { mkdir, readdir, symlink } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { type ListenOptions, Server } from 'node:net'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { isDirectoryInUse, lockDirectory } from '../src/lock.ts'
import { testDirectory } from './support.ts'

const directory = testDirectory()
beforeEach((context) => {
  context.skip(process.platform === 'win32', 'Windows has no Unix socket files')
})
afterEach(() => {
  vi.restoreAllMocks()
})

/** Makes `listen` fail with the error code that `codeFor` returns for a path, unless it is null. */
function refuseSockets(codeFor: (path: string) => string | null): void {
  const listen = Reflect.get(Server.prototype, 'listen')
  vi.spyOn(Server.prototype, 'listen').mockImplementation(function (this: Server, ...args) {
    const code = codeFor((args[0] as ListenOptions).path!)
    if (code === null) return listen.apply(this, args)
    this.emit('error', Object.assign(new Error(code), { code, syscall: 'listen' }))
    return this
  })
}

async function expectExclusive(location: string): Promise<void> {
  await mkdir(location, { recursive: true })
  const link = join(directory.root, 'link')
  await symlink(location, link)
  for (const path of [location, link]) {
    expect(await isDirectoryInUse(location)).toBe(false)
    await using _ = await lockDirectory(path)
    expect(await isDirectoryInUse(location)).toBe(true)
    await expect(lockDirectory(location)).rejects.toMatchObject({ code: 'LOCKED' })
  }
  expect(await readdir(location)).toEqual([])
}

describe.each([...new Set([process.platform, 'darwin' as const])])('on %s', (platform) => {
  beforeEach(() => {
    vi.spyOn(process, 'platform', 'get').mockReturnValue(platform)
  })

  test('locks a directory whose path exceeds the socket path limit', async () => {
    refuseSockets((path) => {
      if (platform === 'darwin' && path.startsWith('/proc')) return 'ENOENT'
      return Buffer.byteLength(path) > 103 ? 'ENAMETOOLONG' : null
    })
    await expectExclusive(join(directory.data, 'ä'.repeat(40)))
  })

  test('locks a directory on a file system without socket support', async () => {
    refuseSockets((path) =>
      [directory.root, '/proc'].some((start) => path.startsWith(start)) ? 'ENOTSUP' : null,
    )
    await expectExclusive(directory.data)
  })
})

test("removing a stale lock does not break Node's module resolution through symlinks", async () => {
  await mkdir(directory.data)
  const killed = `net.createServer().listen('lock-${'0'.repeat(16)}', () => process.kill(process.pid, 9))`
  spawnSync(process.execPath, ['-e', killed], { cwd: directory.data })
  expect(await readdir(directory.data)).toHaveLength(1)
  const link = join(directory.root, 'link')
  await symlink(import.meta.dirname, link)
  const require = createRequire(import.meta.url)
  require.resolve(join(link, 'support.ts'))
  await using _ = await lockDirectory(directory.data)
  expect(require.resolve(join(link, 'lock.test.ts'))).toBe(import.meta.filename)
})
