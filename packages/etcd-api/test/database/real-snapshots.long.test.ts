/** Checks that etcd's tools, if installed, can inspect, restore and serve a Coracle snapshot. */
import { execFile } from 'node:child_process'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { encodeCommand } from '@coracle/kv-state-machine'
import { findSnapshotTool, isInstalled } from '@coracle/tooling-test-support'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { describeEtcdDatabase } from '../../src/database/read-database.ts'
import { etcdSnapshotPieces } from '../../src/database/snapshot-file.ts'
import { fillWithEverything, inMemory, put } from '../support/databases.ts'
import { type Harness, type RawClient, startHarness, text } from '../support/harness.ts'
import { type RealEtcd, startRealEtcd } from '../support/real-etcd.ts'

const EVERYTHING = { key: text('\0'), range_end: text('\0') }

async function snapshotOf({ stateMachine }: Harness): Promise<Uint8Array> {
  const pieces: Uint8Array[] = []
  for await (const { bytes } of etcdSnapshotPieces(stateMachine, () => Promise.resolve()))
    pieces.push(bytes)
  return new Uint8Array(Buffer.concat(pieces))
}

describe.runIf(isInstalled('etcd') && isInstalled('etcdctl'))('a snapshot', () => {
  let directory: string
  let path: string
  let file: Uint8Array
  let own: Harness
  let etcd: RealEtcd
  beforeAll(async () => {
    directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
    path = join(directory, 'snapshot.db')
    own = await startHarness()
    fillWithEverything(own.stateMachine)
    file = await snapshotOf(own)
    await writeFile(path, file)
    const dataDir = `--data-dir=${join(directory, 'etcd')}`
    await runTool('snapshot', 'restore', path, dataDir)
    etcd = await startRealEtcd([dataDir])
  })
  afterAll(async () => {
    await etcd?.[Symbol.asyncDispose]()
    await own[Symbol.asyncDispose]()
    await rm(directory, { recursive: true, force: true })
  })

  const runTool = async (...args: readonly string[]): Promise<string> => {
    const env = { ...process.env, ETCDCTL_API: '3' }
    return (await promisify(execFile)(findSnapshotTool(), args, { env })).stdout
  }

  test("etcd's snapshot status command reports the expected hash, revision and size", async () => {
    const { hash, revision } = await describeEtcdDatabase(inMemory(file.subarray(0, -32)))
    const status = JSON.parse(await runTool('snapshot', 'status', path, '-w', 'json')) as object
    expect(status).toMatchObject({ hash, revision, totalSize: file.length - 32 })
  })

  const both = async (ask: (client: RawClient) => Promise<unknown>): Promise<void> => {
    const [ours, theirs] = await Promise.all([ask(own.client), ask(etcd.client)])
    expect(theirs).toEqual(ours)
  }
  /** Omit the header, which is cluster-specific. */
  const answer = (method: string, request: object) => async (client: RawClient) => {
    const { header: _, ...rest } = await client.call(method, request)
    return rest
  }

  test('etcd serves every uncompacted revision after restoring a snapshot', async () => {
    const { revision, compactRevision } = own.stateMachine
    for (let at = compactRevision; at <= revision; at++)
      await both(answer('KV/Range', { ...EVERYTHING, revision: at }))
    await both(async (client) => (await client.call('Maintenance/HashKV', { revision }))['hash'])
  })

  test('etcd can compact, modify and reopen a restored snapshot', async () => {
    await using source = await startHarness()
    // A bbolt leaf page holds 3 of these values, and a branch page holds 123 leaves. Writing 372
    // values therefore overflows the first branch by one leaf, which the compaction then shrinks.
    for (let index = 1; index <= 372; index++) {
      const data = encodeCommand(put(`k${Math.min(index, 370)}`, 'x'.repeat(1_100)))
      source.stateMachine.apply([{ term: 1, index, data }])
    }
    const saved = join(directory, 'uneven.db')
    await writeFile(saved, await snapshotOf(source))
    const dataDir = `--data-dir=${join(directory, 'uneven')}`
    await runTool('snapshot', 'restore', saved, dataDir)
    {
      await using restored = await startRealEtcd([dataDir])
      await restored.client.call('KV/Compact', { revision: 373, physical: true })
      await restored.client.call('KV/Put', { key: text('later') })
    }
    await using restarted = await startRealEtcd([dataDir])
    const counted = await restarted.client.call('KV/Range', { ...EVERYTHING, count_only: true })
    expect(counted).toMatchObject({ count: 371, header: { revision: 374 } })
  })

  test('restores leases, users, roles and alarms into etcd', async () => {
    await both(async (client) => {
      const { leases } = await client.call('Lease/LeaseLeases')
      return new Set((leases as { ID: number }[]).map(({ ID }) => ID))
    })
    await both(async (client) => {
      const { keys, grantedTTL } = await client.call('Lease/LeaseTimeToLive', {
        ID: -7,
        keys: true,
      })
      return { keys, grantedTTL }
    })
    await both(answer('Auth/UserList', {}))
    await both(answer('Auth/UserGet', { name: 'root' }))
    await both(answer('Auth/RoleGet', { role: 'reader' }))
    await both(answer('Maintenance/Alarm', {}))
  })
})
