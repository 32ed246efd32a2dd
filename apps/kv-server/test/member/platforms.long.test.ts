/** Simulates non-Linux platforms with a preloaded module. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, test } from 'vitest'
import { listTexts } from '../support/direct-client.ts'
import { startCluster, type TestMember } from '../support/members.ts'

/** Simulates Windows: no directory fsync, user IDs, file modes or /proc. */
const WINDOWS = `
import fs from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'

const missing = (code) => Object.assign(new Error(code), { code })
const { fsync, readFileSync, readdirSync } = fs
fs.fsync = (descriptor, done) =>
  fs.fstatSync(descriptor).isDirectory() ? done(missing('EPERM')) : fsync(descriptor, done)
fs.promises.chmod = async () => {}
fs.readFileSync = (path, ...rest) => {
  if (String(path).startsWith('/proc/')) throw missing('ENOENT')
  return readFileSync(path, ...rest)
}
fs.readdirSync = (path, ...rest) => {
  if (String(path).startsWith('/proc/')) throw missing('ENOENT')
  return readdirSync(path, ...rest)
}
delete process.getuid
syncBuiltinESMExports()
`

test('a member runs and restarts on a platform without directory fsync or POSIX permissions', async () => {
  await using cluster = await startCluster({ size: 1 })
  const [member] = cluster.members as [TestMember]
  await member.kill()
  const preload = join(cluster.directory, 'windows.mjs')
  await writeFile(preload, WINDOWS)
  const options = {
    flags: [`--data-dir=${join(cluster.directory, 'new')}`],
    through: ['env', `NODE_OPTIONS=--import=${pathToFileURL(preload).href}`],
  }
  member.log.length = 0
  await member.restart(options)
  await member.client.put('kept', 'here')
  member.process.disconnect()
  expect(await member.process.exited).toMatchObject({ code: 0 })
  await member.restart(options)
  expect((await listTexts(member.client, 'kept')).get('kept')).toBe('here')
  expect(member.log.filter(({ level }) => level !== 'info')).toEqual([])
})
