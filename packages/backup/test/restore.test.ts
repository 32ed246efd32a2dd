import { cp, mkdir, readFile, rename, rm, truncate, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { fromBigInt } from '@coracle/etcd-protocol'
import type { Event } from '@coracle/etcd-protocol/wire'
import type { AuthState, KvStateMachine } from '@coracle/kv-state-machine'
import { until } from '@coracle/tooling-test-support'
import { LONG } from '@coracle/tooling-vitest/long'
import { expect, onTestFinished, test, vi } from 'vitest'
import { type ArchiveFile, parseName } from '../src/archive/names.ts'
import { openArchive } from '../src/archive/open.ts'
import { type ChangeRecord, encodeBatch } from '../src/archive/records.ts'
import { scanArchive } from '../src/archive/timelines.ts'
import {
  type BackupError,
  listBackups,
  type MomentOptions,
  openBackup,
  requestFullBackup,
  verifyBackups,
} from '../src/index.ts'
import { decodeChanges, readChanges, revisionOf } from '../src/restore/files.ts'
import { LeaseAuthState } from '../src/restore/lease-auth-state.ts'
import {
  fetchPairs,
  fetchStatus,
  findFile,
  flipByte,
  listFiles,
  listPairs,
  NEVER,
  newBackedUp,
  newDirectory,
  newAgent,
  restore,
  saved,
} from './support.ts'

/** Creates an archive with three revisions in separate files, then stops the agent. */
async function createArchive() {
  const { client, to, agent } = await newBackedUp()
  const revisions = [
    await saved(client, 'a'),
    await saved(client, 'b'),
    await saved(client, 'c'),
  ] as const
  await agent.close()
  const files = new Map<string, Buffer>()
  for (const name of await listFiles(to)) files.set(name, await readFile(join(to, name)))
  // The cluster's keys, by revision.
  const pairsAt: (readonly string[])[] = []
  for (let at = 1; at <= revisions[2]; at++) pairsAt[at] = await fetchPairs(client, at)
  return { from: to, revisions, middle: await findFile(to, revisions[1]), files, pairsAt }
}

let original: Awaited<ReturnType<typeof createArchive>> | undefined

/** Returns a copy of an archive that is created only once. */
async function newArchive() {
  original ??= await createArchive()
  const from = await newDirectory()
  await mkdir(join(from, dirname(original.middle)))
  for (const [name, bytes] of original.files) await writeFile(join(from, name), bytes)
  return { ...original, from }
}

async function describeState(options: MomentOptions) {
  await using state = await openBackup(options)
  return { ...state.moment, warnings: state.warnings }
}

function failureOf(options: MomentOptions): Promise<BackupError> {
  return describeState(options).then(
    () => expect.unreachable('it was restored'),
    (error: BackupError) => error,
  )
}

/** Lists lease TTLs, excluding the agent's own short lease. */
function listTtls(state: KvStateMachine): number[] {
  const ttls = state.leases().map(({ ttl }) => ttl)
  return ttls.filter((ttl) => ttl > 60).sort((a, b) => a - b)
}

function useFakeDate(): (time: string) => void {
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2030-01-01T10:00Z') })
  onTestFinished(() => void vi.useRealTimers())
  return (time) => void vi.setSystemTime(at(time))
}

function at(time: string): Date {
  return new Date(`2030-01-01T${time}Z`)
}

test('a point-in-time restore includes only writes up to that time', async () => {
  const setTime = useFakeDate()
  const { client, to: from } = await newBackedUp()
  setTime('10:00:01')
  const first = await saved(client, 'a')
  setTime('10:00:02')
  const second = await saved(client, 'b')
  const state = await describeState({ from, at: at('10:00:01.999') })
  expect(state).toMatchObject({ time: at('10:00:01'), warnings: [] })
  expect(state.revision).toBeGreaterThanOrEqual(first)
  expect(state.revision).toBeLessThan(second)
  expect((await describeState({ from, at: at('10:00:02') })).revision).toBeGreaterThanOrEqual(
    second,
  )
  expect(await failureOf({ from, at: at('09:59') })).toMatchObject({ code: 'NOT_FOUND' })
})

test('warns when restoring to a time at which no agent was running', LONG, async () => {
  const setTime = useFakeDate()
  const { client, to: from, agent } = await newBackedUp()
  await agent.close()
  const { revision } = await client.put('unseen', '')
  setTime('12:00')
  await newAgent(client, { to: from })
  await saved(client)
  const state = await describeState({ from, at: at('11:00') })
  expect(state.revision).toBeLessThan(revision)
  expect(state.warnings).toEqual([expect.stringContaining('was behind')])
})

test('warns if the target time is ambiguous because the clock moved backwards', LONG, async () => {
  const setTime = useFakeDate()
  const { client, to: from } = await newBackedUp()
  for (const time of ['10:10', '10:30', '10:15', '10:40']) {
    setTime(time)
    await saved(client)
  }
  const { warnings } = await describeState({ from, at: at('10:20') })
  expect(warnings).toContainEqual(expect.stringContaining('was set back'))
  for (const time of ['10:12', '10:35'])
    expect((await describeState({ from, at: at(time) })).warnings.join()).not.toContain(
      'was set back',
    )
})

test(
  'warns about a backward clock jump that happened before the last full backup',
  LONG,
  async () => {
    const setTime = useFakeDate()
    const { client, to: from, agent } = await newBackedUp()
    for (const time of ['10:30', '10:15', '10:40']) {
      setTime(time)
      await saved(client)
    }
    await requestFullBackup(client)
    await agent.close()
    const { warnings } = await describeState({ from, at: at('10:20') })
    expect(warnings).toContainEqual(expect.stringContaining('was set back'))
  },
)

test.for<[string, (path: string) => Promise<void>]>([
  ['missing', (path) => rm(path)],
  ['corrupt', (path) => flipByte(path)],
  ['corrupt', (path) => truncate(path, 0)],
  ['corrupt', async (path) => truncate(path, (await readFile(path)).length - 1)],
  [
    'misnamed',
    async (path) =>
      cp(join(dirname(dirname(path)), (await listFiles(dirname(dirname(path)))).at(-1)!), path),
  ],
])('a restore fails with DAMAGED if a change file is %s', async ([problem, corrupt]) => {
  const { pairsAt, from, revisions, middle } = await newArchive()
  await corrupt(join(from, middle))
  const message = expect.stringContaining(`${middle} is ${problem}`)
  for (const target of [{}, { revision: revisions[2] }, { at: new Date() }])
    expect(await failureOf({ from, ...target })).toMatchObject({ code: 'DAMAGED', message })
  const { revision } = (await failureOf({ from })).lastWhole!
  expect(revision).toBe(parseName(middle)?.after)
  expect(listPairs(await restore({ from, revision }))).toEqual(pairsAt[revision])
  expect(await verifyBackups({ from })).toMatchObject({
    problems: [message],
    timelines: [{ spans: [{ last: { revision } }] }],
  })
})

test('detects a missing change file even if no revisions are missing', LONG, async () => {
  const { client, to: from, agent } = await newBackedUp()
  const revision = await saved(client)
  await agent.close()
  using archive = await openArchive(from, {})
  const { last } = (await scanArchive(archive, { signal: NEVER })).timelines[0]!
  const header = await archive.readHeader(last.name, NEVER)
  const write = (time: number, previous: string) =>
    archive.write(
      { ...last, after: last.revision, time },
      { header: { ...header, previous }, body: [] },
      NEVER,
    )
  const lost = await write(last.time + 1, last.name)
  await write(last.time + 2, lost.name)
  await rm(join(from, lost.name))
  expect((await failureOf({ from })).message).toBe(`${lost.name} is missing`)
  expect((await describeState({ from, revision })).revision).toBe(revision)
})

test('falls back to an older full backup if the newest is corrupt', LONG, async () => {
  const { client, to: from, agent } = await newBackedUp({ fullIntervalMs: 1, keepMs: Infinity })
  const revision = await saved(client)
  await until('a full backup', async () => (await fetchStatus(client))!.fullRevision >= revision)
  await agent.close()
  const newest = (await listFiles(from)).findLast((name) => name.endsWith('.full'))!
  await flipByte(join(from, newest))
  expect((await describeState({ from })).warnings).toEqual([expect.stringContaining(newest)])
  expect((await verifyBackups({ from })).problems).toEqual([expect.stringContaining(newest)])
})

/**
 * Writes an extra change file that duplicates the revisions in existing files, but omits lease and
 * auth changes. This simulates a former leader that resumes after a process pause.
 */
async function writeOverlap(
  from: string,
  { first, count, time }: { first: string; count: number; time?: number },
  change: (event: Event) => void = () => {},
): Promise<void> {
  using archive = await openArchive(from, {})
  const all: ArchiveFile[] = []
  for await (const file of archive.listFiles(dirname(first), { kind: 'changes', signal: NEVER }))
    all.push(file)
  const files = all.slice(all.findIndex(({ name }) => name === first)).slice(0, count)
  const read = await Promise.all(files.map((file) => readChanges(archive, file, { signal: NEVER })))
  const events = files.flatMap((file, i) =>
    decodeChanges(file, read[i]!).flatMap((record) => record.events),
  )
  events.forEach(change)
  const last = { ...files.at(-1)!, ...(time && { time }) }
  const times = { since: last.time, time: last.time }
  const body = [await encodeBatch({ revisions: [{ number: 0, events, bytes: 0 }] }, times)]
  await archive.write({ ...last, after: files[0]!.after }, { header: read[0]!.header, body }, NEVER)
}

test('restores user and lease changes when change files overlap', LONG, async () => {
  const { client, to: from, agent } = await newBackedUp()
  const [ended, reused] = [await client.leases.grant(500), await client.leases.grant(600)]
  const untilSaved = (...ttls: number[]) =>
    until(async () => listTtls(await restore({ from })).join() === ttls.join())
  await untilSaved(500, 600)
  const first = await findFile(from, await saved(client, 'a'))
  await saved(client, 'b')
  await client.users.add({ name: 'ada', password: null })
  await Promise.all([client.leases.revoke(ended), client.leases.revoke(reused)])
  await client.leases.grant(700)
  await untilSaved(700)
  await until(async () => (await restore({ from })).auth.user('ada') !== null)
  await client.raw.call('etcdserverpb.Lease/LeaseGrant', { ID: fromBigInt(reused.id), TTL: 800 })
  await client.put('c', '', { lease: reused })
  await saved(client, 'd')
  await agent.close()
  await writeOverlap(from, { first, count: Infinity })
  const state = await restore({ from })
  expect([state.auth.userNames(), listTtls(state)]).toEqual([['ada'], [700, 800]])
})

test.for(['after', 'before'])(
  "restores to a time if the late file of a paused agent sorts %s the new agent's file",
  LONG,
  async (order) => {
    const setTime = useFakeDate()
    const { client, to: from, agent } = await newBackedUp()
    const first = await findFile(from, await saved(client, 'a'))
    await saved(client, 'b')
    const revision = await saved(client, 'c')
    setTime('10:00:02')
    const later = await saved(client, 'd')
    await agent.close()
    if (order === 'before') await writeOverlap(from, { first, count: 2 })
    await writeOverlap(from, { first, count: 1, time: at('10:00:03').getTime() })
    if (order === 'before') await rm(join(from, first))
    const state = await describeState({ from, at: at('10:00:01') })
    expect(state.revision).toBeGreaterThanOrEqual(revision)
    expect(state.revision).toBeLessThan(later)
  },
)

test('ignores a stale lease revocation if the lease ID was reused', () => {
  const record: ChangeRecord = { since: 0, time: 0, granted: [], events: [], ended: [] }
  const leaseAuth = new LeaseAuthState({} as AuthState, [])
  leaseAuth.applyEvents(record, [{ kv: { lease: 7, mod_revision: 10 } } as Event])
  leaseAuth.applyLeasesAndAuth({ ...record, ended: [{ ID: 7 }], leases: [] }, 9)
  expect(leaseAuth.leases()).toMatchObject([{ id: 7n }])
  leaseAuth.applyLeasesAndAuth({ ...record, ended: [{ ID: 7 }] }, 11)
  expect(leaseAuth.leases()).toEqual([])
})

test.for(['agree', 'disagree'])(
  'checks overlapping change files for conflicts (the files %s)',
  async (how) => {
    const { pairsAt, from, revisions, middle } = await newArchive()
    await writeOverlap(from, { first: middle, count: 2 }, (event) => {
      if (how === 'disagree' && revisionOf(event) === revisions[1])
        Object.assign(event.kv!, { value: Buffer.from('x') })
    })
    const revision = revisions[2]
    if (how === 'disagree') {
      expect(await failureOf({ from })).toMatchObject({
        code: 'DAMAGED',
        lastWhole: { revision: revisions[1] - 1 },
      })
      expect((await verifyBackups({ from })).problems).toEqual([
        expect.stringContaining('disagree'),
      ])
      return
    }
    expect(listPairs(await restore({ from, revision }))).toEqual(pairsAt[revision])
    await flipByte(join(from, middle))
    expect(listPairs(await restore({ from, revision }))).toEqual(pairsAt[revision])
  },
)

test("reports unrelated files and other clusters' backups in the archive", LONG, async () => {
  const [own, other] = [await newArchive(), await createArchive()]
  const [timeline, foreign] = [dirname(own.middle), dirname(other.middle)]
  await writeFile(join(own.from, 'notes.txt'), '')
  await rename(join(other.from, foreign), join(own.from, foreign))
  expect((await listBackups({ from: own.from })).problems).toEqual([
    expect.stringContaining(`${foreign} belongs to another cluster`),
    expect.stringContaining('notes.txt is not a backup file'),
  ])
  expect(await failureOf({ from: own.from })).toMatchObject({ code: 'AMBIGUOUS' })
  expect(await describeState({ from: own.from, timeline })).toMatchObject({ timeline })
})

test('an encrypted archive is unreadable without the correct key', LONG, async () => {
  const keys = await newDirectory()
  const [keyFile, otherKey] = [join(keys, 'a'), join(keys, 'b')]
  await Promise.all([writeFile(keyFile, 'ab'.repeat(32)), writeFile(otherKey, 'cd'.repeat(32))])
  const { client, to: from, agent } = await newBackedUp({ keyFile })
  const revision = await saved(client, 'secret', 'x'.repeat(100))
  await agent.close()
  expect(listPairs(await restore({ from, keyFile, revision }))).toEqual(
    await fetchPairs(client, revision),
  )
  for (const key of [{}, { keyFile: otherKey }]) {
    expect(await failureOf({ from, ...key })).toMatchObject({ code: 'WRONG_KEY' })
    await expect(verifyBackups({ from, ...key })).rejects.toMatchObject({ code: 'WRONG_KEY' })
    expect(await (await newAgent(client, { to: from, ...key })).stopped).toMatchObject({
      code: 'WRONG_KEY',
    })
  }
  const path = join(from, await findFile(from, revision))
  expect((await readFile(path)).subarray(0, 17).toString()).toBe('coracle encrypted')
  await flipByte(path)
  expect((await failureOf({ from, keyFile })).message).toContain('fails authentication')
})

test('a restored cluster starts at a deterministic revision above all archived revisions', async () => {
  const { from, revisions } = await newArchive()
  await using state = await openBackup({ from, revision: revisions[0] })
  expect(state.toFirstContents()).toMatchObject({ revision: 2e9, compactRevision: 2e9 })
  expect(state.toFirstContents({ bumpRevision: 0 })).toMatchObject({
    revision: revisions[0] + 1,
    compactRevision: -1,
  })
})

test('rejects invalid or unavailable restore targets', async () => {
  const { from } = await newArchive()
  expect(await failureOf({ from, revision: 1_000 })).toMatchObject({
    code: 'NOT_FOUND',
    lastWhole: {},
  })
  expect(await failureOf({ from, timeline: 'x' })).toMatchObject({ code: 'NOT_FOUND' })
  expect(await failureOf({ from: join(from, 'typo') })).toMatchObject({ code: 'NOT_FOUND' })
  expect(await failureOf({ from, at: '17:59' as never })).toBeInstanceOf(TypeError)
  expect(await failureOf({ from, at: new Date('x') })).toBeInstanceOf(RangeError)
  expect(await failureOf({ from, at: new Date(), revision: 5 })).toBeInstanceOf(TypeError)
})
