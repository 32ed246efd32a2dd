import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { eventually, until } from '@coracle/tooling-test-support'
import { expect, test, vi } from 'vitest'
import { isShared, markShared, readHeartbeat, writeHeartbeat } from '../src/archive/heartbeat.ts'
import { openArchive } from '../src/archive/open.ts'
import { spoolSnapshot } from '../src/archive/snapshot.ts'
import {
  listBackups,
  openBackup,
  planPutBack,
  requestFullBackup,
  verifyBackups,
} from '../src/index.ts'
import {
  expectRestorable,
  fetchStatus,
  intercept,
  listFiles,
  NEVER,
  newBackedUp,
  newDirectory,
  newRestored,
  newAgent,
  newServerWith,
  s3Error,
  saved,
  shiftableClock,
  untilIdle,
} from './support.ts'

const FAST = { verifyIntervalMs: 50 }

test('reports a conflict when two clusters back up to the same archive', async () => {
  const { client, to: from } = await newBackedUp(FAST)
  const staging = await newRestored({ from })
  const stagingAgent = await newAgent(staging, { to: from, ...FAST })
  for (const each of [client, staging])
    await eventually(async () =>
      expect((await fetchStatus(each))?.problem).toContain('two clusters'),
    )
  expect((await verifyBackups({ from })).problems).toEqual([
    expect.stringContaining('several clusters'),
  ])
  await expectRestorable(client, { from, timeline: (await fetchStatus(client))!.timeline! })
  await stagingAgent.close()
  await rm(join(from, (await fetchStatus(staging))!.timeline!), { recursive: true })
  await until(async () => (await fetchStatus(client))?.problem === null)
  await expectRestorable(client, { from })
})

test('a restore fails with AMBIGUOUS if an idle cluster and its clone share an archive', async () => {
  const { client, to: from, agent } = await newBackedUp({ verifyIntervalMs: 60_000 })
  await untilIdle(client, () => listFiles(from))
  const staging = await newRestored({ from })
  await newAgent(staging, { to: from })
  await saved(staging)
  // The restore blocks until the next heartbeat. Close the agent to make it write a heartbeat
  // immediately.
  let closing: Promise<void> | undefined
  const progress = () => () => void (closing = agent.close())
  await expect(openBackup({ from, progress })).rejects.toMatchObject({ code: 'AMBIGUOUS' })
  await closing
})

test('a restored cluster reuses the archive after the original cluster crashes', async () => {
  const { client, to: from, agent } = await newBackedUp(FAST)
  const heartbeat = `${(await fetchStatus(client))!.timeline}/.heartbeat`
  intercept('writeAs', (name) => name === heartbeat && Promise.reject(new Error('crashed')))
  await agent.close()
  const restored = await newRestored({ from })
  await newAgent(restored, { to: from, ...FAST })
  await expectRestorable(restored, { from })
  expect((await verifyBackups({ from })).problems).toEqual([])
  expect((await fetchStatus(restored))?.problem).toBeNull()
})

test.for(['a longer', 'no stored'])(
  'a clone does not delete backups of an original cluster that has %s retention period',
  async (kind) => {
    const { client, to: from, agent } = await newBackedUp()
    await requestFullBackup(client)
    await agent.close()
    if (kind === 'no stored')
      await rm(join(from, (await fetchStatus(client))!.timeline!, '.heartbeat'))
    const files = await listFiles(from)
    const removed: string[] = []
    intercept('remove', (name) => removed.push(name))
    const staging = await newRestored({ from })
    await newAgent(staging, { to: from, keepMs: 1 })
    await until(async () => (await saved(staging)) > 0 && removed.length > 0)
    expect(removed.filter((name) => files.includes(name))).toEqual([])
  },
)

test('an agent can shorten the retention period of its own timeline', async () => {
  const { client, to, agent } = await newBackedUp({ keepMs: Infinity })
  await agent.close()
  const [oldest] = await listFiles(to)
  await newAgent(client, { to, keepMs: 500, ...FAST })
  await until(async () => (await saved(client)) > 0 && !(await listFiles(to)).includes(oldest!))
})

test('a cluster that has lost most of its voters starts a new timeline', async () => {
  const { client, to, agent } = await newBackedUp()
  const list = await client.members.list()
  const members = [...list.members, ...[7n, 8n].map((id) => ({ ...list.members[0]!, id }))]
  const listing = vi.spyOn(client.members, 'list').mockResolvedValue({ ...list, members })
  await agent.close()
  listing.mockRestore()
  await (await newAgent(client, { to })).logged('backup-timeline')
  await expectRestorable(client, { from: to })
})

test('a cluster and its clone switch to separate timelines after a conflict', async () => {
  const { client, to: from } = await newBackedUp(FAST)
  await untilIdle(client, () => listFiles(from))
  await using snapshot = await spoolSnapshot(client.snapshot(), await newDirectory())
  const copy = await newServerWith(snapshot.contents)
  await copy.delete({ prefix: '.coracle/backup/runners/' })
  const { timeline, revision } = (await fetchStatus(client))!
  await newAgent(copy, { to: from, ...FAST })
  for (const each of [client, copy])
    await until(async () => ![null, timeline].includes((await fetchStatus(each))!.timeline))
  await using state = await openBackup({ from, timeline: timeline!, revision })
  expect(state.warnings).toEqual([expect.stringContaining('a copy of the cluster')])
  for (const each of [client, copy])
    await eventually(async () =>
      expect((await fetchStatus(each))?.problem).toContain('two clusters'),
    )
  for (const each of [client, copy])
    await expectRestorable(each, { from, timeline: (await fetchStatus(each))!.timeline! })
})

test('backup and restore work when an old timeline is in cold storage', async () => {
  const { client, to: from, agent } = await newBackedUp()
  await agent.close()
  const [restored, old] = [await newRestored({ from }), (await fetchStatus(client))!.timeline!]
  intercept('open', (name) => name.startsWith(old) && Promise.reject(s3Error('InvalidObjectState')))
  await newAgent(restored, { to: from })
  await expectRestorable(restored, { from })
  expect(await listBackups({ from })).toMatchObject({ timelines: [{}, {}], problems: [] })
  expect((await verifyBackups({ from })).problems).toEqual([
    expect.stringContaining('cold storage'),
  ])
})

test("an in-place restore does not use a clone's backup by default", async () => {
  const { client, to: from, agent } = await newBackedUp()
  await agent.close()
  const staging = await newRestored({ from })
  await newAgent(staging, { to: from })
  await saved(staging, 'k/staging')
  const options = { prefix: 'k/' }
  await using latest = await openBackup({ from })
  await expect(planPutBack(client, latest, options)).rejects.toMatchObject({ code: 'AMBIGUOUS' })
  expect((await planPutBack(staging, latest, options)).changes).toEqual([])
  await using named = await openBackup({ from, timeline: latest.moment.timeline })
  expect((await planPutBack(client, named, options)).changes).toHaveLength(1)
})

test('reports clock skew if a timeline appears to be older than its parent', async () => {
  const shiftClock = shiftableClock()
  const { to: from, agent } = await newBackedUp()
  await agent.close()
  const restored = await newRestored({ from })
  shiftClock(-3_600_000)
  await newAgent(restored, { to: from })
  await saved(restored)
  await expect(openBackup({ from })).rejects.toMatchObject({ code: 'AMBIGUOUS' })
  expect((await verifyBackups({ from })).problems).toEqual([expect.stringContaining('clock')])
})

async function newStopped() {
  const { client, to, agent } = await newBackedUp()
  await agent.close()
  const archive = await openArchive(to, {})
  const header = await archive.readHeader((await listFiles(to))[0]!, NEVER)
  return { client, to, archive, header, timeline: (await fetchStatus(client))!.timeline! }
}

test('verify and restore report a timeline that two clusters wrote to', async () => {
  const { to: from, archive, timeline, header } = await newStopped()
  await markShared(archive, { timeline, header }, NEVER)
  expect((await verifyBackups({ from })).problems).toEqual([expect.stringContaining('a copy')])
  await expect(openBackup({ from })).rejects.toMatchObject({ code: 'AMBIGUOUS' })
})

test('a delayed heartbeat from the previous agent does not cause a conflict', async () => {
  const { client, to, archive, timeline, header } = await newStopped()
  const old = (await readHeartbeat(archive, timeline, NEVER))!
  const isReplaced = async () =>
    (await readHeartbeat(archive, timeline, NEVER))?.agent !== old.agent
  await newAgent(client, { to, verifyIntervalMs: 200 })
  await until(isReplaced)
  await writeHeartbeat(archive, { timeline, header }, { ...old, time: old.time + 60_000 }, NEVER)
  await until(async () => (await isReplaced()) || (await isShared(archive, timeline, NEVER)))
  expect(await isShared(archive, timeline, NEVER)).toBe(false)
})
