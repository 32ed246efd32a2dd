import { mkdir, rename, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { BACKUP_KEYS } from '@coracle/etcd-protocol/internal'
import { eventually, until } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test, vi } from 'vitest'
import {
  type BackupOptions,
  listBackups,
  openBackup,
  startBackup,
  verifyBackups,
} from '../src/index.ts'
import {
  fetchPairs,
  fetchStatus,
  findFile,
  listFiles,
  listPairs,
  newBackedUp,
  newDirectory,
  newAgent,
  newServer,
  restore,
  saved,
  untilIdle,
} from './support.ts'

const HOUR = 3_600_000

/**
 * Makes the archive unavailable by replacing it with a file. Returns a function that undoes this.
 */
async function makeUnavailable(to: string): Promise<() => Promise<void>> {
  const aside = join(await newDirectory(), 'archive')
  await rename(to, aside)
  await writeFile(to, '')
  return async () => {
    await rm(to)
    await rename(aside, to)
  }
}

test('the restored state matches the cluster at every revision', async () => {
  const { client, to } = await newBackedUp()
  const first = await saved(client)
  const lease = await client.leases.grant(600)
  await client.put('a', '1')
  await client.put('a', '2', { lease })
  await client.txn({
    success: [{ put: 'b', value: '' }, { put: 'c', value: '3', lease }, { delete: 'mark' }],
  })
  await saved(client, 'd')
  await client.leases.revoke(lease)
  await client.delete({ from: 'a' })
  const last = await saved(client, 'a', 'again')
  for (let revision = first; revision <= last; revision++)
    expect(listPairs(await restore({ from: to, revision }))).toEqual(
      await fetchPairs(client, revision),
    )
})

test('backs up lease grants and revocations, even if they produce no watch event', async () => {
  const { client, to, agent } = await newBackedUp()
  const leases = async () =>
    (await restore({ from: to })).leases().map(({ id, ttl }) => ({ id, ttl }))
  const [bare, used] = [await client.leases.grant(700), await client.leases.grant(800)]
  await client.put('k', '', { lease: used })
  await eventually(async () =>
    expect(await leases()).toEqual(expect.arrayContaining([{ ...bare }, { ...used }])),
  )
  await client.leases.revoke(used)
  await eventually(async () => expect(await leases()).not.toContainEqual({ ...used }))
  await agent.close()
  await client.leases.revoke(bare)
  await newAgent(client, { to })
  await eventually(async () => expect(await leases()).toHaveLength(1))
})

test('backs up users, roles and password changes with authentication enabled', async () => {
  const [{ client, connect }, to] = [await newServer(), await newDirectory()]
  const user = { name: 'root', password: 'secret' }
  await client.users.add(user)
  await client.users.grantRole({ user: 'root', role: 'root' })
  await client.users.add({ name: 'ada', password: 'first' })
  await client.auth.enable()
  const root = connect({ user })
  await newAgent(root, { to })
  await saved(root)
  const before = (await restore({ from: to })).auth.user('ada')?.passwordHash
  await root.roles.add('reader')
  await root.roles.grantPermission('reader', { keys: { prefix: 'a/' }, access: 'read' })
  await root.users.changePassword({ name: 'ada', password: 'second' })
  await eventually(async () => {
    const { auth } = await restore({ from: to })
    expect(auth.enabled).toBe(true)
    expect(auth.user('ada')?.passwordHash).not.toBe(before)
    expect(Buffer.from(auth.role('reader')!.permissions[0]!.key).toString()).toBe('a/')
  })
})

test('the agent writes nothing while the cluster is idle', async () => {
  const { client, to } = await newBackedUp()
  await untilIdle(client, () => listFiles(to))
  const { pairs, revision } = await client.range(BACKUP_KEYS.status)
  expect(pairs[0]?.modRevision).toBe(revision)
})

test('a standby agent resumes the backup after failover', async () => {
  const { client, to, agent } = await newBackedUp()
  const second = await newAgent(client, { to })
  await second.logged('backup-waiting')
  await saved(client)
  expect(second.events.map(({ type }) => type)).toEqual(['backup-retention', 'backup-waiting'])
  await agent.close()
  await saved(client)
  expect(await verifyBackups({ from: to })).toMatchObject({
    timelines: [{ fullBackups: 1, spans: [{}] }],
    problems: [],
  })
})

test('saved() works on a standby agent until the agent is closed', async () => {
  const { client, to, agent } = await newBackedUp()
  const second = await newAgent(client, { to })
  const { revision } = await client.put('a', '')
  await second.saved()
  expect((await restore({ from: to, revision })).revision).toBe(revision)
  await Promise.all([second.close(), agent.close()])
  await expect(second.saved()).rejects.toThrow('was closed')
})

test('close flushes pending writes to the archive', async () => {
  const [{ client }, to] = [await newServer(), await newDirectory()]
  const agent = await newAgent(client, { to, intervalMs: 60_000 })
  await until('the first file', async () => (await listFiles(to)).length === 2)
  const { revision } = await client.put('last', '')
  await agent.close()
  expect((await restore({ from: to, revision })).revision).toBe(revision)
  expect(await agent.stopped).toBeNull()
})

test('loses no changes if the cluster is compacted during an archive outage', async () => {
  const { client, to, agent } = await newBackedUp()
  await untilIdle(client, () => listFiles(to))
  const makeAvailable = await makeUnavailable(to)
  const { revision } = await client.put('during', '')
  await until('saving fails', () =>
    agent.events.some(({ message }) => message.includes('saving changes failed')),
  )
  // The status names only the task that failed first.
  await until('a problem is reported', async () => Boolean((await fetchStatus(client))?.problem))
  await client.put('later', '')
  await client.compact(revision + 1)
  await makeAvailable()
  await saved(client)
  await until('the problem is cleared', async () => (await fetchStatus(client))?.problem === null)
  expect((await restore({ from: to, revision })).revision).toBe(revision)
  expect(agent.events.map(({ type }) => type)).not.toContain('backup-gap')
})

test('reports a gap in the backup if the cluster was compacted while the agent was stopped', async () => {
  const { client, to, agent } = await newBackedUp()
  await agent.close()
  const { revision } = await client.put('lost', '')
  await client.compact((await client.put('kept', '')).revision)
  await (await newAgent(client, { to })).logged('backup-gap')
  const last = await saved(client)
  expect((await fetchStatus(client))?.gapTime).toBeGreaterThan(0)
  expect(await verifyBackups({ from: to })).toMatchObject({
    timelines: [{ spans: [{}, {}] }],
    problems: [],
  })
  await expect(openBackup({ from: to, revision })).rejects.toMatchObject({
    code: 'NOT_FOUND',
    message: expect.stringContaining('gap'),
    lastWhole: { revision: expect.any(Number) },
  })
  expect(listPairs(await restore({ from: to, revision: last }))).toEqual(
    await fetchPairs(client, last),
  )
})

test("recreates a deleted change file from the cluster's history", async () => {
  const { client, to, agent } = await newBackedUp()
  const lost = await saved(client)
  const last = await saved(client)
  await agent.close()
  await rm(join(to, await findFile(to, lost)))
  await newAgent(client, { to })
  await saved(client)
  expect(listPairs(await restore({ from: to, revision: last }))).toEqual(
    await fetchPairs(client, last),
  )
})

test('warns if the current timeline is missing from the archive', async () => {
  const { client, to, agent } = await newBackedUp()
  await agent.close()
  await rm(to, { recursive: true })
  const next = await newAgent(client, { to })
  expect((await next.logged('backup-gap')).message).toContain('do not share this directory')
  await saved(client)
  expect((await fetchStatus(client))?.gapTime).toBeGreaterThan(0)
})

test('rejects an archive from another cluster even if the cluster ID matches', async () => {
  const { to, agent } = await newBackedUp()
  await agent.close()
  const [files, { client }] = [await listFiles(to), await newServer()]
  for (let count = 0; count < 30; count++) await client.put('other', '')
  expect(await (await newAgent(client, { to })).stopped).toMatchObject({ code: 'OTHER_CLUSTER' })
  expect((await fetchStatus(client))?.problem).toContain('another cluster')
  expect(await (await newAgent(client, { to })).stopped).toMatchObject({ code: 'OTHER_CLUSTER' })
  expect(await listFiles(to)).toEqual(files)
})

test.for([
  ['is behind', 0, false],
  ['has reused revisions', 30, false],
  ['has reused and compacted revisions', 30, true],
] as const)('starts a new timeline if a restored cluster %s', async ([, writes, compacts]) => {
  const { client, to, agent } = await newBackedUp()
  const status = (await client.get(BACKUP_KEYS.status))!.text
  await saved(client)
  await agent.close()
  const { client: copy } = await newServer()
  let { revision } = await copy.put(BACKUP_KEYS.status, status)
  for (let count = 0; count < writes; count++) ({ revision } = await copy.put('other', ''))
  if (compacts) await copy.compact(revision)
  await (await newAgent(copy, { to })).logged('backup-timeline')
  const [first, second] = (await listBackups({ from: to })).timelines
  expect(second?.parent?.timeline).toBe(first?.name)
})

test.for(['agent running', 'agent stopped'])(
  'the backup continues after all keys are deleted (%s)',
  async (when) => {
    const { client, to, agent } = await newBackedUp()
    if (when === 'agent stopped') await agent.close()
    await client.delete({ prefix: '' })
    if (when === 'agent stopped') await newAgent(client, { to })
    await saved(client)
    expect(await verifyBackups({ from: to })).toMatchObject({
      timelines: [{ fullBackups: 1, spans: [{}] }],
      problems: [],
    })
  },
)

/**
 * Starts a backup with a fake clock and the given retention period. The returned `saveAt(hour)`
 * function writes a key at that hour and waits for a full backup.
 */
async function newWithRetention(keepHours: number) {
  vi.useFakeTimers({ toFake: ['Date'], shouldAdvanceTime: true })
  onTestFinished(() => void vi.useRealTimers())
  const start = Date.now()
  const backedUp = await newBackedUp({ keepMs: keepHours * HOUR, fullIntervalMs: HOUR / 2 })
  const { client } = backedUp
  const toDate = (hour: number): Date => new Date(start + hour * HOUR)
  const saveAt = async (hour: number): Promise<number> => {
    vi.setSystemTime(toDate(hour))
    const revision = await saved(client)
    await until('a full backup', async () => (await fetchStatus(client))!.fullRevision >= revision)
    return revision
  }
  return { ...backedUp, toDate, saveAt }
}

test('deletes only the files that are outside the retention period', async () => {
  const { to, agent, toDate, saveAt } = await newWithRetention(1.5)
  const revisions: number[] = []
  for (let hour = 1; hour <= 5; hour++) revisions.push(await saveAt(hour))
  await eventually(async () =>
    expect((await listBackups({ from: to })).timelines[0]?.fullBackups).toBe(4),
  )
  await agent.close()
  expect(await verifyBackups({ from: to })).toMatchObject({
    timelines: [{ spans: [{}] }],
    problems: [],
  })
  await expect(openBackup({ from: to, revision: revisions[0]! })).rejects.toMatchObject({
    code: 'NOT_FOUND',
  })
  // Hour 2.5 is outside the retention period, but is kept because a running restore might still
  // need it.
  const { revision } = await restore({ from: to, at: toDate(2.5) })
  expect([revision >= revisions[1]!, revision < revisions[2]!]).toEqual([true, true])
})

test.for([-10_000, 10_000])(
  'a temporary clock error of %i hours does not delete backups',
  async (hours) => {
    const { client, to, saveAt } = await newWithRetention(100)
    const revision = await saved(client)
    // Take several more full backups, so that the cleanup of expired files has run before the
    // check.
    for (const hour of [1, hours, 2, 3, 4]) await saveAt(hour)
    expect((await restore({ from: to, revision })).revision).toBe(revision)
  },
)

test('an agent that cannot reach its archive does not block a healthy agent', async () => {
  const [{ client }, to] = [await newServer(), await newDirectory()]
  await mkdir(join(to, 'good'))
  await writeFile(join(to, 'bad'), '')
  await (await newAgent(client, { to: join(to, 'bad') })).logged('backup-failing')
  await newAgent(client, { to: join(to, 'good') })
  await saved(client)
})

test.for<[Partial<BackupOptions> | object, RegExp]>([
  [{ to: undefined }, /^to must be a string/],
  [{ to: '' }, /^to must not be empty/],
  [{ to: 'gs://bucket' }, /directory or s3:/],
  [{ to: 's3:/bucket' }, /s3:\/\/BUCKET\/PREFIX/],
  [{ to: 's3://id:secret@bucket' }, /^the address of a bucket/],
  [{ to: 's3://bucket', env: {} }, /needs credentials/],
  [{ keep: '14d' }, /unknown option keep/],
  [{ keepMs: 0 }, /^keepMs/],
  [{ intervalMs: '5s' }, /^intervalMs/],
  [{ keyFile: 'no-such-key' }, /^the key file cannot be read/],
])('rejects the invalid options %j', async ([options, message]) => {
  const client = { txn() {}, snapshot() {} } as never
  await expect(startBackup(client, { to: 'unused', ...options })).rejects.toThrow(message)
})
