import { rename, rm, stat, truncate } from 'node:fs/promises'
import { join } from 'node:path'
import { until } from '@coracle/tooling-test-support'
import { expect, test, vi } from 'vitest'
import { parseName } from '../src/archive/names.ts'
import { openArchive } from '../src/archive/open.ts'
import { requestFullBackup, verifyBackups } from '../src/index.ts'
import { Journal } from '../src/run/journal.ts'
import { resolveSettings } from '../src/run/options.ts'
import { removeExpired } from '../src/run/retention.ts'
import {
  expectRestorable,
  fetchStatus,
  findFile,
  flipByte,
  intercept,
  listFiles,
  NEVER,
  newBackedUp,
  newDirectory,
  newRestored,
  newAgent,
  newServer,
  restore,
  s3Error,
  saved,
} from './support.ts'

const FAST = { verifyIntervalMs: 50 }

const FAULTS = {
  deleted: (path: string) => rm(path),
  truncated: async (path: string) => truncate(path, (await stat(path)).size - 1),
  corrupt: (path: string) => flipByte(path),
}

/** Blocks the uploads of full backups until the returned function is called. */
function blockFulls(): () => void {
  let release!: () => void
  const released = new Promise<void>((resolve) => (release = resolve))
  intercept('writeAs', (name) => name.endsWith('.full') && released)
  return release
}

test.for([
  ['running', 'deleted', 'full backup'],
  ['running', 'truncated', 'full backup'],
  ['running', 'deleted', 'change file'],
  ['running', 'truncated', 'change file'],
  ['running', 'corrupt', 'change file'],
  ['restarted', 'deleted', 'full backup'],
  ['restarted', 'truncated', 'full backup'],
  ['restarted', 'deleted', 'change file'],
  ['restarted', 'truncated', 'change file'],
] as const)('a %s agent replaces a %s %s', async ([agentState, fault, kind]) => {
  const { client, to, agent } = await newBackedUp(FAST)
  const changes = await findFile(to, await saved(client, 'a'))
  await saved(client, 'b')
  const full = (await listFiles(to)).find((name) => name.endsWith('.full'))!
  if (agentState === 'restarted') await agent.close()
  const release = blockFulls()
  await FAULTS[fault](join(to, kind === 'full backup' ? full : changes))
  if (agentState === 'restarted') await newAgent(client, { to, ...FAST })
  await until(async () => (await fetchStatus(client))?.revision === 0)
  expect((await fetchStatus(client))?.problem).toContain('cannot be restored')
  release()
  await expectRestorable(client, { from: to })
  expect((await fetchStatus(client))?.problem).toBeNull()
})

test('takes a new full backup if the archive is wiped while the cluster is idle', async () => {
  const { client, to } = await newBackedUp(FAST)
  await rename(to, join(await newDirectory(), 'moved'))
  await until(async () => (await fetchStatus(client))!.gapTime > 0)
  await expectRestorable(client, { from: to })
})

test('takes a new full backup if the current backup moves to cold storage', async () => {
  const { client, to } = await newBackedUp(FAST)
  const full = (await listFiles(to)).find((name) => name.endsWith('.full'))
  intercept('open', (name) => name === full && Promise.reject(s3Error('InvalidObjectState')))
  await until(async () => (await fetchStatus(client))!.gapTime > 0)
  await expectRestorable(client, { from: to })
})

test('loses no revisions if the cluster is compacted during the first upload', async () => {
  const [{ client }, to] = [await newServer(), await newDirectory()]
  const release = blockFulls()
  using applying = vi.spyOn(Journal.prototype, 'apply')
  await (await newAgent(client, { to })).logged('backup-working')
  let revision = 0
  // Write enough to overflow the journal's buffer.
  for (let count = 0; count < 12; count++)
    ({ revision } = await client.put('k', 'v'.repeat(1 << 20)))
  await until(() =>
    (applying.mock.contexts as Journal[]).some((journal) => journal.revision >= revision),
  )
  await client.compact(revision)
  expect((await fetchStatus(client))?.revision).toBe(0)
  release()
  await expectRestorable(client, { from: to })
  expect(await verifyBackups({ from: to })).toMatchObject({
    timelines: [{ fullBackups: 1, spans: [{}] }],
    problems: [],
  })
})

test('a restored cluster can back up to an archive whose last file is corrupt', async () => {
  const { client, to, agent } = await newBackedUp()
  const revision = await saved(client)
  await saved(client)
  await agent.close()
  await truncate(join(to, (await listFiles(to)).at(-1)!), 5)
  const restored = await newRestored({ from: to, revision })
  await newAgent(restored, { to })
  await expectRestorable(restored, { from: to })
})

test('a full backup request stays pending until an agent handles it', async () => {
  const { client, to, agent } = await newBackedUp()
  const before = await saved(client)
  const { revision } = await requestFullBackup(client)
  expect(revision).toBeGreaterThan(before)
  await agent.close()
  await expect(requestFullBackup(client)).rejects.toThrow('no backup agent is running')
  await newAgent(client, { to })
  await until(async () => (await fetchStatus(client))!.fullRevision > revision)
})

test('a healthy standby replaces a failing agent', async () => {
  let broken: unknown
  let isFailing = false
  intercept('writeAs', (_, archive) => {
    if ((broken ??= archive) === archive && isFailing) throw s3Error('ExpiredToken')
  })
  const { client, to } = await newBackedUp(FAST)
  const standby = await newAgent(client, { to, ...FAST })
  isFailing = true
  await expectRestorable(client, { from: to })
  await standby.logged('backup-takeover')
  isFailing = false
  expect(await verifyBackups({ from: to })).toMatchObject({ timelines: [{}], problems: [] })
})

test('warns while a standby agent uses a different directory from the active agent', async () => {
  const { client } = await newBackedUp(FAST)
  const standby = await newAgent(client, { to: await newDirectory(), ...FAST })
  await until(async () => (await fetchStatus(client))?.warnings !== undefined)
  await saved(client)
  expect((await fetchStatus(client))?.warnings).toEqual([expect.stringContaining('must share')])
  await standby.close()
  await until(async () => (await fetchStatus(client))?.warnings === undefined)
})

test('the status shows a warning while expired files cannot be deleted', async () => {
  let isDenied = true
  intercept('remove', () => isDenied && Promise.reject(s3Error('AccessDenied')))
  const { client } = await newBackedUp({ keepMs: 1 })
  await until(
    async () => (await saved(client)) > 0 && (await fetchStatus(client))?.warnings !== undefined,
  )
  expect(await fetchStatus(client)).toMatchObject({
    problem: null,
    warnings: ['removing old files failed: AccessDenied'],
  })
  isDenied = false
  await until(async () => (await fetchStatus(client))?.warnings === undefined)
})

test('an agent that is closed right after startup does not silently skip the backup', async () => {
  const [{ client }, to] = [await newServer(), await newDirectory()]
  await client.put('k', '')
  const agent = await newAgent(client, { to })
  await agent.close()
  expect(agent.events.some(({ type }) => ['backup-full', 'backup-failing'].includes(type))).toBe(
    true,
  )
})

test('close logs a warning if the elected agent has crashed', async () => {
  const [{ client }, to] = [await newServer(), await newDirectory()]
  const lease = await client.leases.grant(600)
  await client.put(`.coracle/backup/runners/${lease.id.toString(16)}`, to, { lease })
  const agent = await newAgent(client, { to })
  await agent.close()
  expect((await agent.logged('backup-failing')).message).toContain('may not be in the archive')
})

test.for([
  [360_000, 'warn', 'for 6 minutes;'],
  [86_400_000, 'info', 'for 1 day'],
  [Infinity, 'info', 'indefinitely'],
] as const)('logs a retention of %d ms in human-readable form', async ([keepMs, level, words]) => {
  const { agent } = await newBackedUp({ keepMs })
  expect(await agent.logged('backup-retention')).toMatchObject({
    level,
    message: expect.stringContaining(words),
  })
})

test('retention keeps older files if a newer full backup is truncated', async () => {
  const { client, to, agent } = await newBackedUp()
  await requestFullBackup(client)
  await requestFullBackup(client)
  const revision = await saved(client)
  await agent.close()
  const listFulls = async () => (await listFiles(to)).filter((name) => name.endsWith('.full'))
  const [, intact, name = ''] = await listFulls()
  await FAULTS.truncated(join(to, name))
  const time = Date.now() + 30 * 86_400_000
  using archive = await openArchive(to, {})
  const later = { ...resolveSettings({ to }), client, archive, now: () => time }
  await removeExpired(later, { ...parseName(name)!, name, bytes: 0, time }, NEVER)
  expect((await restore({ from: to, revision })).revision).toBe(revision)
  expect(await listFulls()).toEqual([intact, name])
})
