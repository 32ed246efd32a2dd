import { buffer } from 'node:stream/consumers'
import { once, EventEmitter } from 'node:events'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import type { EtcdClient } from '@coracle/etcd-client'
import { BACKUP_KEYS, measureBackupAge, parseBackupStatus } from '@coracle/etcd-protocol/internal'
import { eventually, until } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test, vi } from 'vitest'
import { writeHeartbeat } from '../src/archive/heartbeat.ts'
import { openArchive } from '../src/archive/open.ts'
import { scanTimeline } from '../src/archive/timelines.ts'
import { systemClock } from '../src/base/clock.ts'
import { openBackup, planPutBack, verifyBackups } from '../src/index.ts'
import { Journal } from '../src/run/journal.ts'
import {
  fetchStatus,
  findFile,
  intercept,
  listFiles,
  NEVER,
  newBackedUp,
  newRestored,
  newAgent,
  shiftableClock,
  saved,
  untilIdle,
} from './support.ts'

const HOUR_MS = 3_600_000

async function fetchAge(client: EtcdClient): Promise<number> {
  const { pairs, revision } = await client.range(BACKUP_KEYS.status)
  const { text, modRevision } = pairs[0]!
  const position = { modRevision, isLastWrite: modRevision === revision }
  return measureBackupAge(parseBackupStatus(text)!, { ...position, now: Date.now() })
}

/** Blocks the upload of change files. `allow` sets how many more files may be uploaded. */
function throttleUploads() {
  const events = new EventEmitter()
  const gate = { allowed: 0, isBlocked: false }
  intercept('writeAs', async (name) => {
    if (!name.endsWith('.changes')) return
    gate.isBlocked = true
    if (gate.allowed === 0) await once(events, 'allowed')
    gate.isBlocked = false
    gate.allowed--
  })
  const allow = (files: number): void => {
    Object.assign(gate, { allowed: files, isBlocked: false })
    events.emit('allowed')
  }
  onTestFinished(() => allow(Infinity))
  return { allow, untilBlocked: () => until('an upload is blocked', () => gate.isBlocked) }
}

test('a status update does not report older unsaved writes as up to date', async () => {
  const { client, to } = await newBackedUp()
  await untilIdle(client, () => listFiles(to))
  const uploads = throttleUploads()
  const { revision } = await client.put('first', '')
  await uploads.untilBlocked()
  await client.put('second', '')
  uploads.allow(1)
  await until(async () => (await fetchStatus(client))!.revision >= revision)
  expect(await fetchAge(client)).toBeGreaterThan(0)
  uploads.allow(Infinity)
  await until('the backup is up to date', async () => (await fetchAge(client)) === 0)
})

test('an idle backup is up to date again after an unexpected status update', async () => {
  const { client, to } = await newBackedUp()
  await untilIdle(client, () => listFiles(to))
  const uploads = throttleUploads()
  const { revision } = await client.put('k', '')
  await uploads.untilBlocked()
  const txn = client.txn.bind(client)
  let isDuplicated = false
  vi.spyOn(client, 'txn').mockImplementation(async (request, options) => {
    if (!request.success || isDuplicated) return await txn(request, options)
    isDuplicated = true
    await txn(request, options)
    return await txn({ success: request.success }, options)
  })
  uploads.allow(Infinity)
  await until(async () => (await fetchStatus(client))!.coveredRevision! > revision)
  await until('the backup is up to date', async () => (await fetchAge(client)) === 0)
})

test('files that are uploaded from a backlog do not make the backup look recent', async () => {
  const shiftClock = shiftableClock()
  const { client, to: from } = await newBackedUp()
  const uploads = throttleUploads()
  for (let at = 0; at < 26; at++) await client.put(`k/${at}`, Buffer.alloc(1 << 20))
  await uploads.untilBlocked()
  shiftClock(HOUR_MS)
  uploads.allow(3)
  await uploads.untilBlocked()
  expect(await fetchAge(client)).toBeGreaterThanOrEqual(HOUR_MS)
  const verify = async () => (await verifyBackups({ from, maxAgeMs: HOUR_MS / 2 })).problems
  expect(await verify()).toEqual([expect.stringContaining('too old')])
  await using behind = await openBackup({ from })
  expect(behind).toMatchObject({
    mayBeStale: true,
    warnings: [expect.stringContaining('catching up')],
  })
  uploads.allow(Infinity)
  await saved(client)
  await eventually(async () => {
    await using current = await openBackup({ from })
    expect(current.warnings).toEqual([])
  })
})

/** Delays the agent's receipt of each key under `slow/` until the test delivers it. */
function throttleWatch() {
  const waiting: (() => void)[] = []
  const { apply } = Journal.prototype
  const spy = vi.spyOn(Journal.prototype, 'apply')
  spy.mockImplementation(async function (this: Journal, batch, signal) {
    const events = batch.revisions?.flatMap((revision) => revision.events) ?? []
    if (events.some(({ kv }) => Buffer.from(kv!.key).includes('slow/')))
      await new Promise<void>((resolve) => waiting.push(resolve))
    await apply.call(this, batch, signal)
  })
  const deliver = (): void => waiting.shift()?.()
  onTestFinished(() => {
    spy.mockRestore()
    deliver()
  })
  return { deliver, untilBlocked: () => until('a write is delayed', () => waiting.length > 0) }
}

test('a restore warns about writes that a slow watch delivered late', async () => {
  // Stop the clock, so that the lease poll does not become overdue.
  const now = Date.now()
  using clock = vi.spyOn(Date, 'now').mockReturnValue(now)
  const { client, to: from } = await newBackedUp()
  await untilIdle(client, () => listFiles(from))
  const warningsAt = async (offsetMs?: number) => {
    const at = offsetMs === undefined ? undefined : new Date(now + offsetMs)
    await using state = await openBackup({ from, at })
    return state.warnings.join()
  }
  // Lease polls are rare after a backlog, so the backup must recover without them.
  const leases = await client.leases.list()
  const resume = await new Promise<() => void>((stalled) =>
    vi
      .spyOn(client.leases, 'list')
      .mockImplementationOnce(() => new Promise((resolve) => stalled(() => resolve(leases)))),
  )
  onTestFinished(resume)
  const watch = throttleWatch()
  const { revision } = await client.put('slow/1', '')
  await watch.untilBlocked()
  await client.put('slow/2', '')
  clock.mockReturnValue(now + 2_000)
  watch.deliver()
  await until(async () => (await fetchStatus(client))!.revision >= revision)
  await watch.untilBlocked()
  expect.soft(await warningsAt()).toContain('catching up')
  clock.mockReturnValue(now + 4_000)
  watch.deliver()
  await saved(client)
  expect.soft(await warningsAt(1_000)).toContain('was behind')
  expect.soft(await warningsAt(3_000)).toContain('was behind')
  await eventually(async () => {
    await saved(client)
    expect(await warningsAt()).toBe('')
  })
})

test('a change file covers the time of its flush, without waiting for a lease poll', async () => {
  // Stop the clock, so that the lease poll does not become overdue.
  const now = Date.now()
  using clock = vi.spyOn(Date, 'now').mockReturnValue(now)
  const { client, to: from } = await newBackedUp()
  await untilIdle(client, () => listFiles(from))
  const leases = await client.leases.list()
  const resume = await new Promise<() => void>((stalled) =>
    vi
      .spyOn(client.leases, 'list')
      .mockImplementationOnce(() => new Promise((resolve) => stalled(() => resolve(leases)))),
  )
  onTestFinished(resume)
  clock.mockReturnValue(now + 1_000)
  await eventually(async () => {
    await saved(client)
    expect((await fetchStatus(client))!.time).toBe(now + 1_000)
  })
})

test.each([
  { writes: 0, mayBeStale: false },
  { writes: 2, mayBeStale: true },
])(
  'after $writes writes without an agent, mayBeStale is $mayBeStale for that period',
  async ({ writes, mayBeStale }) => {
    const shiftClock = shiftableClock()
    const { client, to: from, agent } = await newBackedUp()
    await agent.close()
    let revision = 0
    for (let at = 0; at < writes; at++) ({ revision } = await client.put('k', ''))
    const at = new Date(Date.now() + HOUR_MS)
    shiftClock(2 * HOUR_MS)
    await newAgent(client, { to: from })
    await untilIdle(client, () => listFiles(from))
    await using state = await openBackup({ from, at })
    expect(state.mayBeStale).toBe(mayBeStale)
    if (!mayBeStale) return
    const named = Number(/up to revision (\d+)$/.exec(state.warnings.join())?.[1])
    await using later = await openBackup({ from, revision: named })
    expect(later.moment.revision).toBeGreaterThanOrEqual(revision)
  },
)

test('a new agent keeps the idle period that the last heartbeat covers', async () => {
  const shiftClock = shiftableClock()
  const { client, to: from, agent } = await newBackedUp({ verifyIntervalMs: 50 })
  await untilIdle(client, () => listFiles(from))
  await agent.close()
  const status = (await fetchStatus(client))!
  // Extend the heartbeat, as an agent would that had been idle for two hours before it crashed.
  using archive = await openArchive(from, {})
  const { name, last, heartbeat } = (await scanTimeline(archive, status.timeline!, {
    signal: NEVER,
  }))!
  const header = await archive.readHeader(last.name, NEVER)
  const savedUntil = Date.now() + 2 * HOUR_MS
  await writeHeartbeat(archive, { timeline: name, header }, { ...heartbeat!, savedUntil }, NEVER)
  const at = new Date(Date.now() + HOUR_MS)
  shiftClock(3 * HOUR_MS)
  await client.put('k', '')
  await newAgent(client, { to: from })
  await saved(client)
  await using state = await openBackup({ from, at })
  expect(state.warnings).toEqual([])
})

test('an in-place restore requires allowStale if the backup ends before the requested time', async () => {
  const { client, to: from, agent } = await newBackedUp()
  await agent.close()
  await client.put('k/unsaved', '')
  await using state = await openBackup({ from, at: new Date(Date.now() + 1_000) })
  expect(state.warnings).toEqual([expect.stringContaining('only known to be complete')])
  await expect(planPutBack(client, state, { prefix: 'k/' })).rejects.toMatchObject({
    code: 'NOT_FOUND',
    lastWhole: state.moment,
  })
  expect(
    (await planPutBack(client, state, { prefix: 'k/', allowStale: true })).changes,
  ).toHaveLength(1)
})

test('a full restore to a time after the end of the archive is rejected', async () => {
  const { to: from, agent } = await newBackedUp()
  await agent.close()
  await using late = await openBackup({ from, at: new Date(Date.now() + 1_000) })
  await expect(buffer(late.snapshot())).rejects.toMatchObject({
    code: 'NOT_FOUND',
    lastWhole: late.moment,
  })
  await using older = await openBackup({ from, revision: late.moment.revision })
  expect((await buffer(older.snapshot())).length).toBeGreaterThan(0)
})

test('the backup of an idle cluster is not reported as stale', async () => {
  const { client, to: from } = await newBackedUp({ verifyIntervalMs: 50 })
  await untilIdle(client, () => listFiles(from))
  const at = new Date()
  await eventually(async () => {
    await using state = await openBackup({ from, at })
    expect(state).toMatchObject({ warnings: [], mayBeStale: false })
  })
})

test('restore and verify report missing files at the end of a timeline', async () => {
  const { client, to: from, agent } = await newBackedUp()
  const lost = await findFile(from, await saved(client))
  await agent.close()
  for (const name of await listFiles(from)) if (name >= lost) await rm(join(from, name))
  await using state = await openBackup({ from })
  expect(state.warnings).toEqual([expect.stringContaining('the last files')])
  expect((await verifyBackups({ from })).problems).toEqual(state.warnings)
})

test('verify reports a backup that is older than maxAgeMs', async () => {
  const { to: from, agent } = await newBackedUp()
  await agent.close()
  const options = { from, maxAgeMs: 3_600_000 }
  expect((await verifyBackups(options)).problems).toEqual([])
  const later = Date.now() + 2 * options.maxAgeMs
  using _ = vi.spyOn(Date, 'now').mockReturnValue(later)
  expect((await verifyBackups(options)).problems).toEqual([expect.stringContaining('too old')])
})

test('sets mayBeStale if the agent was stalled at the requested time', async () => {
  const shiftClock = shiftableClock()
  const { client, to: from } = await newBackedUp()
  await untilIdle(client, () => listFiles(from))
  const leases = await client.leases.list()
  const resume = await new Promise<() => void>((stalled) =>
    vi
      .spyOn(client.leases, 'list')
      .mockImplementationOnce(() => new Promise((resolve) => stalled(() => resolve(leases)))),
  )
  const at = new Date(Date.now() + 300_000)
  shiftClock(600_000)
  await saved(client).finally(resume)
  await using state = await openBackup({ from, at })
  expect(state.mayBeStale).toBe(true)
})

test('sets mayBeStale if the agent was paused for four seconds between two polls', async () => {
  const shiftClock = shiftableClock()
  const { client, to: from } = await newBackedUp()
  await untilIdle(client, () => listFiles(from))
  const polls = new EventEmitter()
  const expectTimer = Object.getOwnPropertyDescriptor(Journal.prototype, 'expectTimer')?.value
  const at = await new Promise<Date>((paused) =>
    vi.spyOn(Journal.prototype, 'expectTimer').mockImplementation(function (
      this: Journal,
      overdueAt,
    ) {
      expectTimer.call(this, overdueAt)
      if (overdueAt === Infinity) return
      vi.mocked(this.expectTimer).mockRestore()
      const middle = new Date(Date.now() + 2_000)
      shiftClock(4_000)
      const monotonic = vi.spyOn(systemClock, 'now')
      monotonic.mockImplementation(() => performance.now() + 4_000)
      onTestFinished(() => monotonic.mockRestore())
      paused(client.put('during the pause', '').then(() => middle))
      // Keep the poll from confirming that the agent has caught up.
      vi.spyOn(client.leases, 'list').mockImplementation(async () => {
        await once(polls, 'allowed')
        return []
      })
    }),
  )
  await saved(client)
  await using state = await openBackup({ from, at })
  vi.mocked(client.leases.list).mockRestore()
  polls.emit('allowed')
  expect(state.mayBeStale).toBe(true)
})

test('restore and verify report that the newest timeline has lost all its files', async () => {
  const { to: from, agent } = await newBackedUp()
  await agent.close()
  const restored = await newRestored({ from })
  // Do not wait for the previous agent's lease to expire.
  for (const lease of await restored.leases.list()) await restored.leases.revoke(lease)
  const nextAgent = await newAgent(restored, { to: from })
  await saved(restored)
  await nextAgent.close()
  const lost = (await fetchStatus(restored))!.timeline!
  for (const name of await listFiles(from)) if (name.startsWith(lost)) await rm(join(from, name))
  await using state = await openBackup({ from })
  expect(state).toMatchObject({ mayBeStale: true, warnings: [expect.stringContaining(lost)] })
  expect((await verifyBackups({ from })).problems).toEqual(state.warnings)
})
