import { createReadStream } from 'node:fs'
import { readdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { gzipSync } from 'node:zlib'
import { startMember } from '@coracle/cluster'
import { verifySnapshot } from '@coracle/etcd-client/internal'
import { eventually, freeAddresses, REAL_TICKS } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import { type Embedded, recoverEmbedded, restoreEmbedded } from '../src/index.ts'
import { newDirectory, start } from './support.ts'

const FORMATS = {
  member: ({ member }: Embedded) => buffer(member.backup()),
  etcd: ({ client }: Embedded) =>
    buffer(verifySnapshot(client.raw.stream('etcdserverpb.Maintenance/Snapshot', {}))),
}
const formats = Object.keys(FORMATS) as (keyof typeof FORMATS)[]

async function restore(backup: Uint8Array, bumps = {}): Promise<Embedded> {
  const location = await newDirectory()
  await restoreEmbedded(backup, { location, ...bumps })
  return await start({ location })
}

/** Writes a key, and returns the resulting revision, cluster ID and term. */
async function observe({ client, member }: Embedded) {
  const { revision } = await eventually(() => client.put('b', '2'))
  const { clusterId } = await client.members.list()
  return { revision, clusterId, term: member.node.status().term }
}

test.for(formats)('every restore increases the revision and term (%s format)', async (format) => {
  const original = await start({ location: await newDirectory() })
  const lease = await original.client.leases.grant(600)
  await original.client.put('a', '1', { lease })
  const backup = await FORMATS[format](original)
  let before = await observe(original)
  let server = original
  for (const next of [() => backup, () => gzipSync(backup), () => FORMATS[format](server)]) {
    server = await restore(await next())
    expect(await server.client.get('a')).toMatchObject({
      text: '1',
      lease: lease.id,
      modRevision: 2,
    })
    const watch = server.client.watch('b', { startRevision: before.revision + 1 })
    await expect(watch[Symbol.asyncIterator]().next()).rejects.toThrow('compacted')
    const after = await observe(server)
    expect(after.revision).toBeGreaterThan(before.revision)
    expect(after.term).toBeGreaterThan(before.term)
    expect(after.clusterId).not.toBe(before.clusterId)
    before = after
  }
  expect(await observe(await restore(backup, { bumpRevision: 10, bumpTerm: 0 }))).toMatchObject({
    revision: 13,
    term: expect.toSatisfy((term) => term < 10),
  })
})

test.for(formats)('rejects a corrupt backup without creating files (%s format)', async (format) => {
  const backup = await FORMATS[format](await start({ location: await newDirectory() }))
  const parent = await newDirectory()
  for (const bytes of [
    backup.subarray(0, -1),
    backup.subarray(0, -32),
    backup.map((byte, at) => (at === backup.length - 40 ? byte ^ 1 : byte)),
    gzipSync(backup).subarray(0, -9),
    Buffer.from('{}'),
  ])
    await expect(restoreEmbedded(bytes, { location: join(parent, 'a') })).rejects.toThrow(
      RangeError,
    )
  expect(await readdir(parent)).toEqual([])
})

test.for([
  ['a replica', '\xab\x66format'],
  ['another state machine', 'count'],
] as const)('rejects a backup of %s with a descriptive error', async ([whose, state]) => {
  const stateMachine = {
    durableIndex: 0,
    apply: (commands: readonly unknown[]) => commands,
    async *snapshot() {
      yield Buffer.from(state, 'latin1')
    },
    async restore() {},
  }
  await using member = await startMember({ stateMachine, location: await newDirectory(), log() {} })
  const location = await newDirectory()
  await expect(restoreEmbedded(member.backup(), { location })).rejects.toThrow(`backup of ${whose}`)
  expect(await readdir(location)).toEqual([])
})

test('restoring a snapshot sets the log index to at least its revision', async () => {
  const original = await start({ location: await newDirectory() })
  await Promise.all(Array.from({ length: 30 }, () => original.client.put('a', '1')))
  const { member } = await restore(await FORMATS.etcd(original))
  expect(member.health().commitIndex).toBeGreaterThan(30)
})

test('recovery with a relative location is unaffected by a working directory change', async () => {
  const [before, home, elsewhere] = [process.cwd(), await newDirectory(), await newDirectory()]
  await (await start({ location: join(home, 'data') })).close()
  onTestFinished(() => process.chdir(before))
  process.chdir(home)
  const recovering = recoverEmbedded({ location: 'data' })
  process.chdir(elsewhere)
  await recovering
  expect(await readdir(elsewhere)).toEqual([])
})

test('restore rejects a missing file or a path string', async () => {
  const location = await newDirectory()
  const path = join(location, 'missing')
  await expect(restoreEmbedded(createReadStream(path), { location })).rejects.toThrow('ENOENT')
  await expect(restoreEmbedded(path as never, { location })).rejects.toThrow('createReadStream')
})

test.for(['backup', 'missing'])('a rejected option closes the file stream (%s)', async (name) => {
  const location = await newDirectory()
  await writeFile(join(location, 'backup'), new Uint8Array(1 << 20))
  const stream = createReadStream(join(location, name))
  const closed = new Promise<void>((resolve) => stream.on('close', resolve))
  const restoring = restoreEmbedded(stream, { location, bumpRevision: -1 })
  await expect(restoring).rejects.toThrow('bumpRevision')
  expect(stream.destroyed).toBe(true)
  await closed
})

test('recovery bumps the revision, including on members that join later', async () => {
  const founders = await freeAddresses(2)
  const [first, second] = founders.map((address) => ({
    ...REAL_TICKS,
    address,
    founders,
    secret: 's'.repeat(32),
  }))
  const location = await newDirectory()
  const survivor = await start({ location })
  await survivor.client.put('a', '1')
  const { revision } = await observe(survivor)
  await survivor.close()
  await recoverEmbedded({ location, bumpRevision: 10 })
  await recoverEmbedded({ location })
  const empty = await newDirectory()
  const [a, b] = await Promise.all([
    start({ ...first, location }),
    start({ ...second, location: empty }),
  ])
  const [atA, atB] = [await observe(a), await observe(b)]
  expect(atA.revision).toBeGreaterThan(revision + 1e9)
  expect(atB.revision).toBeGreaterThan(atA.revision)
  expect(atB.clusterId).toBe(atA.clusterId)
  expect((await b.client.get('a'))?.text).toBe('1')
})

/** Starts a member, and returns the revision of its first write. */
async function firstRevision(location: string, workerThread = false): Promise<number> {
  await using server = await start({ location, workerThread })
  return (await server.client.put('a', '1')).revision
}

test.for([false, true])(
  'a member raises the revision once if its recovery failed to (workerThread: %s)',
  async (workerThread) => {
    const location = await newDirectory()
    await firstRevision(location)
    const failing = recoverEmbedded({ location, bumpRevision: Number.MAX_SAFE_INTEGER })
    await expect(failing).rejects.toThrow(RangeError)
    const raised = await firstRevision(location, workerThread)
    expect(raised).toBeGreaterThan(1e12)
    expect(await firstRevision(location)).toBe(raised + 1)
  },
)

test('a standby that was restored in advance exceeds the revisions of a later restore', async () => {
  const original = await start({ location: await newDirectory() })
  const [standby, location] = [await newDirectory(), await newDirectory()]
  for (const each of [standby, location])
    await restoreEmbedded(original.member.backup(), { location: each })
  const served = await firstRevision(location)
  expect(await firstRevision(standby)).toBeGreaterThan(served)
})

test.for([0, 10])(
  'a member keeps the revision that bumpRevision: %i chose',
  async (bumpRevision) => {
    const original = await start({ location: await newDirectory() })
    const location = await newDirectory()
    await restoreEmbedded(original.member.backup(), { location, bumpRevision })
    expect(await firstRevision(location)).toBe(2 + bumpRevision)
    await recoverEmbedded({ location, bumpRevision })
    expect(await firstRevision(location)).toBe(3 + 2 * bumpRevision)
  },
)

test('recovers a restored member that was never started', async () => {
  const original = await start({ location: await newDirectory() })
  await original.client.put('a', '1')
  const location = await newDirectory()
  await restoreEmbedded(original.member.backup(), { location, bumpRevision: 10 })
  await recoverEmbedded({ location, bumpRevision: 100 })
  expect((await observe(await start({ location }))).revision).toBe(113)
})

test('recovery leaves a missing or empty directory unchanged', async () => {
  const empty = await newDirectory()
  for (const location of [empty, join(empty, 'missing')])
    await expect(recoverEmbedded({ location })).rejects.toMatchObject({ code: 'RECOVERY_REFUSED' })
  expect(await readdir(empty)).toEqual([])
})
