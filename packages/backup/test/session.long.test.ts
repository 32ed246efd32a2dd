import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS } from '@coracle/etcd-protocol/internal'
import type { LogEvent } from '@coracle/raft-core/log'
import { until } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test, vi } from 'vitest'
import { formatTimeline, parseName } from '../src/archive/names.ts'
import { openArchive } from '../src/archive/open.ts'
import { type Clock, systemClock } from '../src/base/clock.ts'
import { openBackup, verifyBackups } from '../src/index.ts'
import { writeFull } from '../src/run/full.ts'
import { Journal } from '../src/run/journal.ts'
import { Ownership } from '../src/run/ownership.ts'
import { findStartPoint } from '../src/run/start-point.ts'
import { HistoryError, toWriteSample } from '../src/run/history.ts'
import { resolveSettings } from '../src/run/options.ts'
import { Session } from '../src/run/session.ts'
import { StatusKey } from '../src/run/status.ts'
import {
  fetchStatus,
  intercept,
  listFiles,
  NEVER,
  newAgent,
  newBackedUp,
  newDirectory,
  newRestored,
  newServer,
  saved,
  shiftableClock,
  untilIdle,
} from './support.ts'

/**
 * Creates an agent that has taken its first snapshot. A test can revoke the agent's leadership by
 * creating the key `rival`.
 */
async function newLeader(existing?: { readonly client: EtcdClient; readonly to: string }) {
  const { client, to } = existing ?? { ...(await newServer()), to: await newDirectory() }
  const archive = await openArchive(to, {})
  const context = { ...resolveSettings({ to, log() {} }), client, archive }
  const key = new StatusKey(context, { held: { key: 'rival', modRevision: 0 }, token: 1 })
  const startPoint = await findStartPoint(context, key, NEVER)
  onTestFinished(async () => await startPoint.snapshot?.[Symbol.asyncDispose]())
  return { client, to, context, key, startPoint, status: (await fetchStatus(client))! }
}

test('an agent cannot write the status after losing leadership', async () => {
  const { client, key, status } = await newLeader()
  await client.put('rival', '')
  await expect(key.write(status, NEVER)).rejects.toThrow('no longer active')
})

test('a concurrent write to the status key is not reported as a lost lease', async () => {
  const { client, key, status } = await newLeader()
  const txn = client.txn.bind(client)
  vi.spyOn(client, 'txn').mockImplementationOnce(async (request) => {
    await client.put(BACKUP_KEYS.status, JSON.stringify(status))
    return await txn(request)
  })
  await expect(key.write(status, NEVER)).rejects.toThrow('concurrent write')
})

test('an agent with a short interval has a lease of ten seconds', async () => {
  const { client } = await newBackedUp({ intervalMs: 20 })
  const { pairs } = await client.range({ prefix: `${BACKUP_KEYS.prefix}${BACKUP_KEYS.election}/` })
  expect(await client.leases.get(pairs[0]!.lease)).toMatchObject({ ttl: 10 })
})

test('an agent does not overwrite the status after the cluster is restored', async () => {
  const { client, key, status } = await newLeader()
  await client.put(BACKUP_KEYS.status, JSON.stringify({ ...status, timeline: null }))
  await expect(key.write(status, NEVER)).rejects.toThrow(HistoryError)
})

test('a session saves no changes if the cluster history has diverged', async () => {
  const { client, to, context, key, startPoint } = await newLeader()
  const { revision } = await client.put('k', 'of the restored cluster')
  const witnesses = [toWriteSample(Buffer.from('k'), revision, Buffer.from('of the old one'))]
  const header = { ...startPoint.header, witnesses }
  const session = new Session(context, key, { ...startPoint, header })
  await expect(session.run(NEVER, NEVER)).rejects.toThrow(HistoryError)
  expect(await listFiles(to)).toEqual([startPoint.last.name])
})

test('an agent warns if the archive has writes that the cluster lacks', async () => {
  const { client, to, agent } = await newBackedUp()
  const status = await fetchStatus(client)
  for (const key of ['a', 'b', 'c']) await client.put(key, 'lost')
  await saved(client)
  await agent.close()
  const { client: survivor } = await newServer()
  await survivor.put(BACKUP_KEYS.status, JSON.stringify(status))
  const { message } = await (await newAgent(survivor, { to })).logged('backup-diverged')
  expect(message).toContain(`timeline ${status?.timeline} ends at revision`)
})

test('an agent stops writing files once a newer timeline has started', async () => {
  const { client, to, context, key, startPoint, status } = await newLeader()
  const session = new Session({ ...context, intervalMs: 20 }, key, startPoint)
  const ended = session.run(NEVER, NEVER).catch((error: unknown) => error)
  await saved(client)
  await untilIdle(client, () => listFiles(to))
  const began = Date.now()
  await until(() => Date.now() > began)
  const timeline = formatTimeline(began, '00000000')
  await client.put(BACKUP_KEYS.status, JSON.stringify({ ...status, timeline }))
  await client.put('k', '')
  expect(await ended).toBeInstanceOf(HistoryError)
  expect((await listFiles(to)).filter((name) => parseName(name)!.time > began)).toEqual([])
})

test('a background task that fails while the session closes does not log a warning', async () => {
  const { client, context, key, startPoint } = await newLeader()
  const events: LogEvent[] = []
  const log = (event: LogEvent): void => void events.push(event)
  // Requests take no time on this clock and never time out, regardless of machine speed.
  const clock: Clock = {
    ...systemClock,
    now: () => 0,
    after: (ms, action) => (ms < 500 ? systemClock.after(ms, action) : () => {}),
  }
  const leading = new AbortController()
  const session = new Session({ ...context, intervalMs: 20, clock, log }, key, startPoint)
  const ended = session.run(leading.signal, NEVER)
  await saved(client)
  // Delay reading the last changes until the lease poll has failed.
  const failure = until(
    () => events.find(({ message }) => message.includes('leases failed')) ?? null,
  )
  const range = client.range.bind(client)
  vi.spyOn(client, 'range').mockImplementation((...args) => failure.then(() => range(...args)))
  vi.spyOn(client.leases, 'list').mockRejectedValue(new Error('no leader'))
  leading.abort()
  await ended
  expect(await failure).toMatchObject({ level: 'info', type: 'backup-closing' })
  expect(events.filter(({ level }) => level !== 'info')).toEqual([])
})

test("the agent of a restored cluster does not report the previous cluster's agent as active", async () => {
  // The long interval gives the agent a lease that outlasts the restore.
  const [{ client }, from] = [await newServer(), await newDirectory()]
  await newAgent(client, { to: from, intervalMs: 60_000 })
  await until(async () => ((await fetchStatus(client))?.revision ?? 0) > 0)
  const agent = await newAgent(await newRestored({ from }), { to: await newDirectory() })
  expect(await agent.logged('backup-waiting')).toMatchObject({
    level: 'info',
    message: expect.stringContaining("the previous cluster's agent"),
  })
})

/**
 * Runs a session that saves a change file while it uploads its first full backup. That backup is
 * missing afterwards, because its upload is interrupted or because it is deleted.
 */
async function runWithoutFull(
  { client, to, context, key, startPoint }: Awaited<ReturnType<typeof newLeader>>,
  how: 'interrupted' | 'deleted',
): Promise<string> {
  const { name } = startPoint.last
  intercept('writeAs', async (written) => {
    if (written !== name) return
    await client.put('during the upload', '')
    await until(async () => (await listFiles(to)).some((each) => each > name))
    if (how === 'interrupted') throw new Error('interrupted')
  })
  const leading = new AbortController()
  const session = new Session({ ...context, intervalMs: 20, fileBytes: 1 }, key, startPoint)
  const ended = session.run(leading.signal, NEVER)
  if (how === 'interrupted') {
    await expect(ended).rejects.toThrow('interrupted')
    return name
  }
  await saved(client)
  leading.abort()
  await ended
  await rm(join(to, name))
  return name
}

async function compact(client: EtcdClient): Promise<void> {
  await client.put('k', '')
  await client.compact((await client.put('k', '')).revision)
}

test.for(['interrupted', 'deleted'] as const)(
  'verify reports the full backup after a gap only if it was uploaded (%s)',
  async (how) => {
    const { client, to, agent } = await newBackedUp()
    await agent.close()
    await compact(client)
    const name = await runWithoutFull(await newLeader({ client, to }), how)
    const missing = [`${name} is missing`]
    expect((await verifyBackups({ from: to })).problems).toEqual(missing)
    await (await newAgent(client, { to })).logged('backup-full')
    await saved(client)
    expect((await verifyBackups({ from: to })).problems).toEqual(how === 'deleted' ? missing : [])
  },
)

test.for(['interrupted', 'deleted'] as const)(
  'verify reports the first full backup of an older timeline only if it was uploaded (%s)',
  async (how) => {
    const leader = await newLeader()
    const { to, status } = leader
    await runWithoutFull(leader, how)
    await rm(join(to, `${status.timeline}/.heartbeat`), { force: true })
    const missing = [`timeline ${status.timeline} has no full backup`]
    expect((await verifyBackups({ from: to })).problems).toEqual(missing)
    const { client: restored } = await newServer()
    await restored.put(BACKUP_KEYS.status, JSON.stringify({ ...status, timeline: null }))
    await (await newAgent(restored, { to })).logged('backup-timeline')
    expect((await verifyBackups({ from: to })).problems).toEqual(how === 'deleted' ? missing : [])
  },
)

test.for([
  ['correct', 0],
  ['behind', -80_000],
] as const)(
  'a late first upload of a failed agent is no conflict if the next clock is %s',
  async ([, offsetMs]) => {
    const shiftClock = shiftableClock()
    const { client, to, context, startPoint } = await newLeader()
    const { snapshot, header, last } = startPoint
    shiftClock(offsetMs)
    const agent = await newAgent(client, { to })
    await saved(client)
    await agent.close()
    shiftClock(0)
    await writeFull(context, { ...snapshot!, time: Date.now() }, { ...last, header }, NEVER)
    const next = await newLeader({ client, to })
    const journal = new Journal(next.context, next.startPoint, () => {})
    expect(await new Ownership(next.context, next.key, journal).findConflict(NEVER)).toBeNull()
    expect((await verifyBackups({ from: to })).problems).toEqual([])
    await using state = await openBackup({ from: to })
    expect(state.moment.timeline).toBe(next.status.timeline)
  },
)
