/**
 * Tests restoring an etcd 3.4.23 snapshot that contains a compaction, a transaction, deleted keys,
 * leases, users and roles. Expected values come from etcd and etcdctl output.
 */
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import { startMember } from '@coracle/cluster'
import { restoreEmbedded, startEmbedded } from '@coracle/embedded'
import { kvStateMachine, type KvStateMachine } from '@coracle/kv-state-machine'
import { memoryStorage } from '@coracle/storage-memory'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { withSnapshot } from '../../../src/tools/snapshot/open.ts'
import { restoreSnapshot } from '../../../src/tools/snapshot/restore.ts'
import { runInProcess } from '../../client/in-process.ts'

const HASH_OF_KEYS = 329_032_884
const COMPACTED = 10
const REVISION = 17

let directory: string
let path: string
let bytes: Buffer
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
  path = join(directory, 'snapshot.db')
  bytes = gunzipSync(
    await readFile(new URL('../../support/etcd-3.4-snapshot.db.gz', import.meta.url)),
  )
  await writeFile(path, bytes)
})
afterEach(() => rm(directory, { recursive: true, force: true }))

async function loaded(): Promise<KvStateMachine> {
  const stateMachine = kvStateMachine()
  await withSnapshot(path, async (file) => stateMachine.restore(file.encode(await file.contents())))
  return stateMachine
}

const restore = (dataDir: string, skipHashCheck: boolean): Promise<number> =>
  restoreSnapshot(path, {
    dataDir,
    beginning: null,
    bumpRevision: 0,
    skipHashCheck,
    storage: 'file',
  })

test('reports the same snapshot status as etcdctl', async () => {
  expect(await withSnapshot(path, (file) => file.status())).toEqual({
    hash: 2_046_886_362,
    revision: REVISION,
    totalKey: 9,
    totalSize: 118_784,
    version: '',
  })
})

test('restores all keys with their history', async () => {
  const stateMachine = await loaded()
  const { revision, compactRevision, keyCount } = stateMachine
  expect({ revision, compactRevision, keyCount }).toEqual({
    revision: REVISION,
    compactRevision: COMPACTED,
    keyCount: 9,
  })
  expect(stateMachine.hashKv(0)).toMatchObject({ hash: HASH_OF_KEYS })
})

test('restores leases, attached keys, users and roles', async () => {
  const stateMachine = await loaded()
  const leases = stateMachine.leases().map(({ id, ttl }) => ({
    ttl,
    keys: stateMachine.keysOfLease(id).map((key) => Buffer.from(key).toString()),
  }))
  expect(leases).toEqual([
    { ttl: 3_000, keys: ['leased'] },
    { ttl: 5_000, keys: [] },
  ])
  const { auth } = stateMachine
  expect(auth.enabled).toBe(true)
  expect(auth.userNames()).toEqual(['root', 'u1'])
  expect(auth.user('u1')).toMatchObject({ roles: ['r1'], noPassword: false })
  expect(auth.role('r1')?.permissions.map(({ type }) => type)).toEqual(['read', 'readwrite'])
})

test('requires --skip-hash-check to restore a raw etcd database', async () => {
  await writeFile(path, bytes.subarray(0, -32))
  const target = join(directory, 'target')
  await expect(restore(target, false)).rejects.toThrow('snapshot missing hash')
  expect(await restore(target, true)).toBe(REVISION)
})

test('reports the byte offset at which a snapshot file is corrupted', async () => {
  await writeFile(path, bytes.subarray(0, 60_000))
  await expect(restore(join(directory, 'target'), true)).rejects.toThrow(
    'is corrupted: the file is truncated: it has 60000 bytes of 118784, at byte 60000',
  )
  expect(await readdir(directory)).toEqual(['snapshot.db'])
})

test('restores keys, leases and users from an embedded server backup', async () => {
  const expected = await loaded()
  const location = join(directory, 'embedded')
  await restoreEmbedded(bytes, { location, bumpRevision: 0 })
  await using server = await startEmbedded({ location, log() {} })
  await writeFile(path, server.member.backup())
  const status = await withSnapshot(path, (file) => file.status())
  expect(status).toMatchObject({ revision: REVISION, totalKey: 9 })
  expect(await restore(join(directory, 'target'), false)).toBe(REVISION)
  const stateMachine = await loaded()
  expect(stateMachine.hashKv(0)).toMatchObject({ hash: HASH_OF_KEYS })
  expect(stateMachine.leases()).toEqual(expected.leases())
  expect(stateMachine.auth.userNames()).toEqual(['root', 'u1'])
})

test('rejects a backup created by @coracle/replica', async () => {
  const stateMachine = kvStateMachine()
  stateMachine.snapshot = async function* () {
    yield Buffer.from('\xab\x66format', 'latin1')
  }
  await using member = await startMember({ stateMachine, storage: memoryStorage(), log() {} })
  await writeFile(path, member.backup())
  await expect(restore(join(directory, 'target'), true)).rejects.toThrow('backup of a replica')
  expect(await readdir(directory)).toEqual(['snapshot.db'])
})

test("the snapshot commands accept Go's flag spellings", async () => {
  const run = (...args: string[]) => runInProcess(['snapshot', ...args, path])
  await writeFile(path, bytes.subarray(0, -32))
  expect((await run('-w=fields', 'status', '--skip-hash-check')).stdout).toBe(
    '"Hash" : 2046886362\n"Revision" : 17\n"Keys" : 9\n"Size" : 118784\n"Version" : \n',
  )
  const flags = [`--data-dir=${join(directory, 'data')}`, '--bump-revision=9', '--mark-compacted=1']
  expect(await run('restore', ...flags, '--skip-hash-check=false')).toMatchObject({ code: 1 })
  expect(await run('restore', ...flags, '--skip-hash-check=true')).toMatchObject({ code: 0 })
})
