/**
 * Tests `snapshot status` and `restore` with compressed files, corrupt files and stopped members'
 * data directories.
 */
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import {
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  readlink,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync, gzipSync } from 'node:zlib'
import { eventually } from '@coracle/tooling-test-support'
import { afterEach, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { adminOf } from '../../support/admin.ts'
import { listTexts } from '../../support/direct-client.ts'
import { builtProgram, startCluster, type TestMember } from '../../support/members.ts'

const GZIP = readFileSync(new URL('../../support/etcd-3.4-snapshot.db.gz', import.meta.url))
/**
 * A zip archive with the test snapshot in a subdirectory, and an extra entry with an absolute path.
 */
const ZIP = readFileSync(new URL('../../support/etcd-3.4-snapshot.zip', import.meta.url))
const PLAIN = gunzipSync(GZIP)

let directory = ''
let target = ''
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  target = join(directory, 'target')
})
afterEach(() => rm(directory, { recursive: true }))

function snapshot(args: readonly string[], input: Uint8Array | string = '') {
  const options = {
    encoding: 'utf8',
    input,
    cwd: directory,
    env: { ...process.env, TMPDIR: directory },
  } as const
  return spawnSync(process.execPath, [builtProgram('main'), 'snapshot', ...args], options)
}

const restore = (path: string, ...flags: string[]) =>
  snapshot(['restore', path, `--data-dir=${target}`, ...flags])
const flipped = (bytes: Uint8Array, at: number) => bytes.with(at, bytes.at(at)! ^ 1)

describe('snapshot files', () => {
  test.each([
    ['gzip', GZIP],
    ['zip', ZIP],
  ])('reads a %s-compressed snapshot from a file or a pipe', async (_, bytes) => {
    await writeFile(join(directory, 'backup'), bytes)
    expect(snapshot(['status', '/dev/stdin'], bytes)).toMatchObject({
      status: 0,
      stderr: '',
      stdout: expect.stringContaining(', 9, 119 kB'),
    })
    expect(restore('backup')).toMatchObject({ status: 0 })
    expect(await readdir(directory)).toEqual(['backup', 'target'])
    expect(await readdir(target)).toEqual(['raft', 'restored.json'])
  })

  test.each([
    ['expected sha256', gzipSync(flipped(PLAIN, PLAIN.lastIndexOf('leased')))],
    ['missing hash', PLAIN.subarray(0, -1)],
    ['as gzip failed', GZIP.subarray(0, -100)],
    ['daily has a wrong checksum', flipped(ZIP, ZIP.lastIndexOf('backup/daily') - 30)],
    ['packed with zstd', Buffer.from('28b52ffd00', 'hex')],
  ])('`snapshot status` rejects an invalid file with the error "%s"', async (reason, bytes) => {
    expect(snapshot(['status', '/dev/stdin'], bytes)).toMatchObject({
      status: 1,
      stderr: expect.stringContaining(reason),
    })
    expect(await readdir(directory)).toEqual([])
  })

  test('restore preserves a symlinked Raft log directory', async () => {
    const disk = join(directory, 'disk')
    await Promise.all([mkdir(disk), mkdir(target)])
    await symlink(disk, join(target, 'raft'))
    expect(restore('backup')).toMatchObject({ status: 1 })
    await writeFile(join(directory, 'backup'), PLAIN)
    expect(restore('backup')).toMatchObject({ status: 0 })
    expect(await readlink(join(target, 'raft'))).toBe(disk)
  })
})

describe('a restore in progress', () => {
  /**
   * Starts a restore that blocks on its input. The returned function sends the file and resolves
   * with the exit code.
   */
  async function begin(dataDir: string): Promise<(file: Uint8Array) => Promise<unknown>> {
    await writeFile(join(directory, 'backup'), PLAIN)
    const args = ['snapshot', 'restore', '/dev/stdin', `--data-dir=${dataDir}`]
    const child = spawn(process.execPath, [builtProgram('main'), ...args])
    onTestFinished(() => void child.kill())
    const exited = once(child, 'exit')
    await eventually(async () => expect(String(await readdir(dataDir))).toContain('scratch'))
    return async (file) => {
      child.stdin.end(file)
      return (await exited)[0]
    }
  }

  test('locks the data directory against concurrent restores', async () => {
    const finish = await begin(target)
    const second = restore('backup')
    expect([await finish(PLAIN), await readdir(target)]).toEqual([0, ['raft', 'restored.json']])
    expect(second).toMatchObject({ status: 1, stderr: expect.stringContaining('another process') })
  })

  test('does not delete a sibling data directory on failure', async () => {
    const finish = await begin(join(target, 'a'))
    expect(snapshot(['restore', 'backup', '--data-dir=target/b'])).toMatchObject({ status: 0 })
    expect(await finish(GZIP.subarray(0, -100))).toBe(1)
    expect(await readdir(target)).toEqual(['b'])
  })
})

describe("restoring from a crashed member's data directory", () => {
  /**
   * Writes four keys, so that `a` and `b` are stored only in the state files, and `c` and `d` only
   * in the Raft log.
   */
  async function fill({ client, address }: TestMember): Promise<void> {
    using admin = adminOf(address)
    for (const key of ['a', 'b', 'c', 'd']) {
      if (key === 'c') await admin.defragment()
      await client.put(`key/${key}`, `value of ${key}`)
    }
  }

  async function corrupt(folder: string, value: string): Promise<void> {
    for (const name of await readdir(folder)) {
      const bytes = name.startsWith('lock-') ? null : await readFile(join(folder, name))
      if (bytes?.includes(value))
        await writeFile(join(folder, name), flipped(bytes, bytes.indexOf(value)))
    }
  }

  async function timesIn(dataDir: string) {
    const names = await readdir(dataDir, { recursive: true })
    return Promise.all(names.map(async (name) => [name, (await stat(join(dataDir, name))).mtimeMs]))
  }

  test.each<[string, string, (dataDir: string) => unknown, RegExp, string]>([
    ['no corruption', 'level', () => {}, /^(?!.*warning)/s, 'abcd'],
    [
      'no log',
      'file',
      (at) => rm(join(at, 'raft'), { recursive: true }),
      /writes after revision 3 are lost/,
      'ab',
    ],
    [
      'corrupted log entry',
      'file',
      (at) => corrupt(join(at, 'raft'), 'value of a'),
      /infra1\/raft is corrupted/,
      'abcd',
    ],
    [
      'corrupted value',
      'file',
      (at) => corrupt(join(at, 'state'), 'value of a'),
      /segments-\d+ .*\n.*"key\/a" is lost/,
      'bcd',
    ],
    [
      'no checkpoint',
      'file',
      async (at) => {
        for (const name of await readdir(join(at, 'state')))
          if (name.startsWith('checkpoint-')) await rm(join(at, 'state', name))
      },
      /writes after revision 3 are lost/,
      'ab',
    ],
  ])(
    'recovers the intact keys (scenario: %s, storage: %s)',
    async (what, storage, damage, said, left) => {
      await using cluster = await startCluster({
        size: 1,
        flags: [`--storage=${storage}`, '--snapshot-catchup-entries=1'],
      })
      const [member] = cluster.members as [TestMember]
      const { dataDir } = member.plan
      await fill(member)
      expect(restore(dataDir).stderr).toContain('its member is running')
      await member.kill()
      await damage(dataDir)
      const before = await timesIn(dataDir)
      const { status, stdout } = snapshot(['status', dataDir, '-w', 'json'])
      expect(status).toBe(what === 'no corruption' ? 0 : 1)
      expect(JSON.parse(stdout)).toMatchObject({ totalKey: left.length })
      expect(restore(dataDir)).toMatchObject({ status, stderr: expect.stringMatching(said) })
      if (status !== 0) expect(restore(dataDir, '--skip-hash-check').status).toBe(0)
      expect(await timesIn(dataDir)).toEqual(before)
      await member.restart({ flags: [`--data-dir=${target}`] })
      expect([...(await listTexts(member.client, 'key/'))]).toEqual(
        left.split('').map((key) => [`key/${key}`, `value of ${key}`]),
      )
    },
  )
})
