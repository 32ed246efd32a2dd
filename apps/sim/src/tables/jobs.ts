/**
 * Tests queue jobs that have deduplication keys and concurrency groups. Jobs are added, processed
 * and cancelled while requests fail and a worker crashes.
 */
import { database, type Job, JobError, queue, table } from '@coracle/tables'
import { type Revision, VirtualLink } from '@coracle/test-fixtures/tables'
import { isSame } from './serializability-checker.ts'
import type { Dependencies } from './service.ts'
import type { World } from './world.ts'

const PREFIX = 'hooks/'
const TABLES = { jobs: queue<null>(), ended: table<string>() }
const CALLS = 16
/**
 * Timeout for draining the queue. Must be shorter than the interval between full queue rescans,
 * because a rescan would mask bugs that skip jobs.
 */
const DRAIN_MS = 20_000

type Process = ReturnType<typeof open>

export async function processJobs(deps: Dependencies): Promise<void> {
  const { world, cluster } = deps
  const { clock, random, plan } = world
  world.record('event: jobs with keys and groups', '')
  const limit = random.whole(1, 2)
  const pauseMs = random.pick([1, 10, 40])
  const producer = open(deps, 1)
  const workers = plan.delaysMs.map((delayMs) => open(deps, delayMs))
  for (const each of workers) {
    each.link.faults = plan.faults
    world.spawn(work(world, each, limit))
  }
  for (let count = 0; count < CALLS; count++) {
    await (random.chance(0.2) ? cancel : add)(world, producer)
    await clock.sleep(random.exponential(pauseMs))
    if (random.chance(0.02)) (workers[0] as Process).link.isAlive = false
  }
  const alive = workers.filter(({ link }) => link.isAlive)
  for (const { link } of alive) link.faults = 0
  const late = new AbortController()
  clock.after(DRAIN_MS, () => late.abort())
  for await (const count of producer.db.watch(({ jobs }) => jobs.count(), { signal: late.signal }))
    if (count === 0) break
  if (late.signal.aborted) world.violated('liveness', 'a job is left in the queue')
  check(world, await cluster.readHistory(), limit)
  await Promise.all([producer, ...alive].map(({ db }) => db.close()))
}

function open({ world, cluster }: Dependencies, delayMs: number) {
  const link = new VirtualLink(world, cluster, delayMs)
  const onError = ({ message }: Error): void => {
    if (!/after attempt|does not answer/.test(message))
      world.violated('no unexpected error', message)
  }
  const limits = { maxTxnOps: world.random.pick([16, 128]) }
  return { db: database(link.client, { prefix: PREFIX, tables: TABLES, limits, onError }), link }
}

function work({ clock, random }: World, { db }: Process, limit: number): Promise<void> {
  return db.work(
    'jobs',
    async (_, { id, finish }) => {
      await clock.sleep(random.exponential(30))
      if (random.chance(0.2)) throw new JobError('later', { retryAfterMs: random.pick([0, 100]) })
      await finish(({ ended }) => ended.put(id, id))
    },
    {
      concurrency: random.whole(1, 3),
      concurrencyPerGroup: limit,
      maxAttempts: Infinity,
      ttl: 1,
    },
  )
}

function add({ clock, random }: World, { db }: Process): Promise<unknown> {
  // A negative delay simulates a producer with a lagging clock, which inserts jobs behind the
  // worker's scan cursor.
  const delayMs = random.pick([0, 100, -200, -2 * clock.now])
  const options = { delayMs, group: random.pick([undefined, 'a', 'a', 'b']) }
  const key = random.pick([undefined, undefined, 'x', 'y'])
  return db.transaction(({ jobs }) =>
    key === undefined ? jobs.add(null, options) : jobs.add(null, { ...options, key }),
  )
}

async function cancel({ random }: World, { db }: Process): Promise<void> {
  const listed = await db.read(({ jobs }) => jobs.list())
  if (listed.length === 0) return
  const job = random.pick(listed)
  await db.transaction(async ({ jobs, ended }) => {
    if (await jobs.cancel(job)) ended.put(job.id, job.id)
  })
}

/** Replays the history and checks the queue invariants after each revision. */
function check(world: World, history: readonly Revision[], limit: number): void {
  const state = new Map<string, string>()
  const [added, started] = [new Set<string>(), new Set<string>()]
  const list = (start: string): [string, string][] =>
    [...state].flatMap(([key, text]) =>
      key.startsWith(start) ? [[key.slice(start.length), text]] : [],
    )
  for (const events of history) {
    for (const { type, pair } of events.filter((each) => each.pair.keyText.startsWith(PREFIX))) {
      const key = pair.keyText.slice(PREFIX.length)
      if (key.startsWith('ended/') && state.has(key)) world.violated('exactly once', `${key} twice`)
      if (type === 'put') state.set(key, pair.text)
      else state.delete(key)
    }
    const jobs = new Map(list('jobs/').map(([rowKey, text]) => [rowKey, JSON.parse(text) as Job]))
    const ids = new Set(Array.from(jobs.values(), ({ id }) => id))
    for (const id of ids) added.add(id)
    for (const [id] of list('jobs.claims/')) {
      started.add(id)
      if (!ids.has(id)) world.violated('cancelling', `the job ${id} was deleted while it ran`)
    }
    for (const group of ['a', 'b'])
      if (list(`jobs/!running ${group} `).length > limit)
        world.violated('limit of a group', `more than ${limit} jobs are running in group ${group}`)
    const pointers = list('jobs.keys/')
    const keyed = [...jobs].filter(([, { key }]) => key !== undefined).map(([rowKey]) => rowKey)
    if (!isSame(pointers.map(([, rowKey]) => rowKey).sort(), keyed.sort()))
      world.violated('keys of jobs', 'keyed jobs and their pointers do not match one to one')
    for (const [key, rowKey] of pointers)
      if (!key.includes(' !') && state.has(`jobs.claims/${jobs.get(rowKey)?.id}`))
        world.violated('keys of jobs', `the running job still holds the deduplication key ${key}`)
    for (const [rowKey, { id, key }] of jobs)
      if (
        key !== undefined &&
        !started.has(id) &&
        state.get(`jobs.keys/${key as string}`) !== rowKey
      )
        world.violated('keys of jobs', `the new job ${id} does not hold its key`)
  }
  for (const id of added)
    if (!state.has(`ended/${id}`)) world.violated('exactly once', `the job ${id} is lost`)
}
