/** Tests that startup verifies and syncs the member identity file. */
import { open } from 'node:fs'
import { mkdir, mkdtemp, readFile, realpath, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { afterEach, beforeEach, expect, test, vi } from 'vitest'
import { resolveConfig, type ServerConfig } from '../../../src/member/config/config.ts'
import { localFiles } from '../../../src/member/data-dir/files.ts'
import {
  claimDirectory,
  discardIdentity,
  readIdentity,
  recordIdentity,
  addIdentityChecksum,
  withIdentity,
} from '../../../src/member/data-dir/identity.ts'
import { parseCommandLine } from '../../../src/member/flags/parse.ts'
import { createLog } from '../../../src/base/log/log.ts'

vi.mock('node:fs', { spy: true })

const log = createLog('error', process.stderr)
let root = ''
let file = ''
let config: ServerConfig
beforeEach(async () => {
  root = await realpath(await mkdtemp(join(tmpdir(), 'coracle-test-')))
  const asked = parseCommandLine([`--data-dir=${root}/disk/data`], {})
  if (asked.type === 'run') config = resolveConfig(asked.settings)
  file = join(config.dataDir, 'member.json')
  await claimDirectory(config, log)
  await recordIdentity(config)
})
afterEach(() => rm(root, { recursive: true }))

test('startup fsyncs every ancestor directory of member.json', async ({ skip }) => {
  skip(process.platform === 'win32', 'Windows needs a privilege for symbolic links')
  const dataDir = join(root, 'link')
  await symlink(config.dataDir, dataDir)
  // Spy on `open` to see which directories are synced. The code opens a directory only to fsync it.
  vi.mocked(open).mockClear()
  await claimDirectory({ ...config, dataDir }, log)
  expect(vi.mocked(open).mock.calls.flat()).toEqual(
    expect.arrayContaining([dataDir, dirname(config.dataDir), root, dirname(root)]),
  )
})

test('a bit flip in member.json never changes the member identity', async () => {
  const { name, memberId, clusterId, token } = await readIdentity(config.dataDir)
  const bytes = await readFile(file)
  for (const [at, byte] of bytes.entries()) {
    await writeFile(file, bytes.with(at, byte ^ 1))
    const found = await readIdentity(config.dataDir).catch((error: unknown) => error)
    expect(found).toMatchObject(
      found instanceof Error ? { code: 'CORRUPT' } : { name, memberId, clusterId, token },
    )
  }
})

test('the next start completes an interrupted rollback of the first start', async () => {
  await mkdir(join(config.dataDir, 'raft'))
  const files = { ...localFiles, remove: () => Promise.reject(new Error('power loss')) }
  await expect(discardIdentity(config, files)).rejects.toThrow('power loss')
  expect(await claimDirectory(config, log)).toBeNull()
  await recordIdentity(config)
})

test('adds a checksum to a member.json from an earlier release', async () => {
  const sealed = await readFile(file, 'utf8')
  await writeFile(file, JSON.stringify(await readIdentity(config.dataDir)))
  await addIdentityChecksum(config)
  expect(await readFile(file, 'utf8')).toBe(sealed)
})

test('a member that restarts without --initial-cluster-token keeps its stored token', async () => {
  const identity = await readIdentity(config.dataDir)
  expect(withIdentity(config, { ...identity, token: 'stored' }).clusterToken).toBe('stored')
  expect(withIdentity({ ...config, clusterToken: 'flag' }, identity).clusterToken).toBe('flag')
})
