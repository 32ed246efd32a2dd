import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { openBackup, planPutBack, startBackup } from '@coracle/backup'
import { coordination } from '@coracle/coordination'
import { restoreEmbeddedAt, startEmbedded } from '@coracle/embedded'
import type { EtcdClient } from '@coracle/etcd-client'
import { until } from '@coracle/tooling-test-support'
import { expect, onTestFinished, test } from 'vitest'
import { database, queue, table } from '../../src/index.ts'

const tables = {
  credits: table<{ source: string }>({ indexes: { bySource: { on: ['source'], unique: true } } }),
  bonuses: queue<string>(),
}

/** A service that uses every feature with state outside its rows. */
function openService(client: EtcdClient) {
  const db = database(client, { prefix: 'app/', tables, onError() {} })
  /** Returns the name of the row that the first call with this idempotency key wrote. */
  const credit = (idempotencyKey: string, name: string) =>
    db.transaction(({ credits }) => (credits.put(name, { source: name }), name), { idempotencyKey })
  const addJob = (name: string) => db.transaction(({ bonuses }) => bonuses.add(name, { key: name }))
  async function runJobs(): Promise<void> {
    const stop = new AbortController()
    const working = db.work('bonuses', (name, { id }) => credit(id, name), { signal: stop.signal })
    await until(async () => (await db.read(({ bonuses }) => bonuses.count())) === 0)
    stop.abort()
    await working
  }
  /** Runs a schedule's next tick, and returns its time. A tick is due every millisecond. */
  async function runTick(prefix: string, name: string): Promise<number> {
    const stop = new AbortController()
    const next = (after: Date) => new Date(after.getTime() + 1)
    const options = { next, runs: 'at-most-once', missed: 'all', signal: stop.signal } as const
    let time = 0
    await coordination(client, prefix === '' ? {} : { prefix }).schedule(
      name,
      options,
      ({ tick }) => {
        time = tick.getTime()
        stop.abort()
      },
    )
    return time
  }
  const listRows = () =>
    db.read(async ({ credits }) => (await credits.list()).map(({ key }) => key))
  return { db, credit, addJob, runJobs, runTick, listRows }
}

test.for(['its rows were deleted', 'its keys were deleted'])(
  'a service behaves the same after an in-place restore and a full restore, when %s',
  async (accident) => {
    const directory = await mkdtemp(join(tmpdir(), 'coracle-test-'))
    onTestFinished(() => rm(directory, { recursive: true }))
    const [from, location] = [join(directory, 'archive'), join(directory, 'copy')]
    await using live = await startEmbedded({ location: join(directory, 'live'), log() {} })
    await using backup = await startBackup(live.client, { to: from, intervalMs: 50, log() {} })
    await backup.saved()

    const service = openService(live.client)
    await service.credit('early event', 'early')
    await service.addJob('waiting')
    const inside = await service.runTick('app/.schedules/', 'inside')
    const outside = await service.runTick('', 'outside')
    const { revision } = await live.client.put('restore point', '')

    await service.credit('late event', 'late')
    await service.addJob('added')
    await service.runJobs()
    await service.runTick('app/.schedules/', 'inside')
    await service.runTick('', 'outside')
    if (accident === 'its keys were deleted') await live.client.delete({ prefix: 'app/' })
    else await service.db.each('credits', {}, ({ credits }, { key }) => credits.delete(key))
    await service.db.close()
    await backup.saved()

    await restoreEmbeddedAt({ from, revision, location })
    await using copy = await startEmbedded({ location, log() {} })
    await using state = await openBackup({ from, revision })
    const plan = await planPutBack(live.client, state, { prefix: 'app/' })
    expect(plan.schedules).toEqual([
      { name: 'app/.schedules/inside', effect: 'rewound' },
      { name: 'outside', effect: 'kept' },
    ])
    await plan.apply()

    async function operate(client: EtcdClient) {
      const { db, credit, addJob, runJobs, runTick, listRows } = openService(client)
      await using _ = db
      const events = [await credit('early event', 'twice'), await credit('late event', 'resent')]
      await addJob('waiting')
      await addJob('added')
      const jobs = await db.read(({ bonuses }) => bonuses.count())
      await runJobs()
      return {
        events,
        jobs,
        rows: await listRows(),
        index: await db.checkIndex('credits.bySource'),
        inside: await runTick('app/.schedules/', 'inside'),
        outside: await runTick('', 'outside'),
      }
    }
    const full = await operate(copy.client)
    expect(full).toMatchObject({
      events: ['early', 'resent'],
      jobs: 2,
      rows: ['added', 'early', 'resent', 'waiting'],
      inside: inside + 1,
      outside: outside + 1,
    })
    // The one intended difference: a schedule outside the prefix is not rewound.
    expect(await operate(live.client)).toEqual({ ...full, outside: outside + 2 })
  },
)
