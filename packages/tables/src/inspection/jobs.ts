/**
 * Lists a queue's jobs by state. Running and waiting jobs share a key prefix. A job is running if a
 * worker has claimed it.
 */
import type { Pair } from '@coracle/etcd-client'
import { toKeyText, toText } from '../format/bytes.ts'
import { decodeKey, prefixRange, SEPARATOR } from '../format/keys.ts'
import type { Job } from '../queues/definition.ts'
import { parseJob, QueueLayout } from '../queues/jobs.ts'
import { type ByteRange, PAGE_ROWS, type Paging, type Reader, toRest } from './reader.ts'

export interface JobQuery extends Pick<Paging, 'after'> {
  readonly queue: string
  readonly state: 'waiting' | 'running' | 'dead'
}

export interface FoundJob {
  readonly stored: Uint8Array
  readonly text: string
  /** The parsed job, or null if the stored value is malformed. */
  readonly job: Job | null
}

const MAX_CLAIMS = 10_000
/**
 * The maximum number of waiting jobs to scan when searching for running jobs. Running jobs are
 * normally at the head of the queue.
 */
const MAX_SKIPPED_JOBS = 1_000
const MAX_GROUPS = 100
const DEAD_PER_STEP = 200

export async function fetchJobs(
  reader: Reader,
  query: JobQuery,
): Promise<{ jobs: FoundJob[]; next: Uint8Array | null }> {
  const layout = new QueueLayout(reader.layout, query.queue)
  const keys = await findKeys(reader, layout, query)
  const pairs = (await reader.getSome(keys.slice(0, PAGE_ROWS))) as Pair[]
  const next = pairs.length < keys.length ? (keys[pairs.length - 1] as Uint8Array) : null
  return { jobs: pairs.map((pair) => toFoundJob(layout, pair)), next }
}

/**
 * Computes the number of jobs in each state from key counts. The counts are read separately, so
 * they may be slightly inconsistent.
 */
export function countByState(
  jobs: number,
  claims: number,
  dead: number,
): Record<JobQuery['state'], number> {
  const running = Math.min(claims, jobs)
  return { waiting: jobs - running, running, dead }
}

/**
 * Returns the due time of the oldest waiting job. At most `MAX_GROUPS` job groups are examined, and
 * `isExact` is false if there are more.
 */
export async function fetchOldest(
  reader: Reader,
  queue: string,
): Promise<{ dueAt: number; isExact: boolean } | null> {
  const layout = new QueueLayout(reader.layout, queue)
  const { count, isClaimed } = await fetchClaims(reader, layout)
  const plain = (await listKeys(reader, layout.claimable, count + 1)).filter(
    (key) => !isClaimed(key),
  )
  const firsts = plain.map((key) => layout.parseJobKey(toKeyText(key)))
  const pending = { from: layout.jobs, to: layout.claimable.from }
  let [key] = await listKeys(reader, pending, 1)
  for (let groups = 0; key !== undefined && groups < MAX_GROUPS; groups++) {
    const position = layout.parseJobKey(toKeyText(key))
    firsts.push(position)
    const after =
      position?.group === undefined ? key : Buffer.from(layout.pendingIn(position.group).to)
    key = (await listKeys(reader, toRest(pending, { after }), 1))[0]
  }
  const dueAt = Math.min(...firsts.map((position) => position?.dueAt ?? Infinity))
  return dueAt === Infinity ? null : { dueAt, isExact: key === undefined }
}

/**
 * Returns a page of job ids from the dead-letter queue. Jobs that were added after `revision` are
 * omitted.
 */
export async function fetchDeadIds(
  reader: Reader,
  { queue, after, revision }: Omit<JobQuery, 'state'> & { readonly revision: number },
): Promise<{ ids: string[]; next: Uint8Array | null }> {
  const { dead } = new QueueLayout(reader.layout, queue)
  const how = { limit: DEAD_PER_STEP, keysOnly: true }
  const { pairs, count } = await reader.range(toRest(prefixRange(dead), { after }), how)
  const ids = pairs
    .filter(({ modRevision }) => modRevision <= revision)
    .map(({ key }) => decodeKey(toKeyText(key).slice(dead.length)))
    .filter((id) => typeof id === 'string')
  return { ids, next: pairs.length < count ? (pairs.at(-1) as Pair).key : null }
}

/**
 * Returns the job keys for one page. If there is a next page, the result has more than `PAGE_ROWS`
 * keys.
 */
async function findKeys(
  reader: Reader,
  layout: QueueLayout,
  query: JobQuery,
): Promise<Uint8Array[]> {
  if (query.state === 'dead')
    return listKeys(reader, toRest(prefixRange(layout.dead), query), PAGE_ROWS + 1)
  const { count, isClaimed } = await fetchClaims(reader, layout)
  if (query.state === 'running') {
    const keys = await listKeys(reader, toRest(layout.claimable, query), count + MAX_SKIPPED_JOBS)
    return keys.filter(isClaimed)
  }
  const keys = await listKeys(
    reader,
    toRest(prefixRange(layout.jobs), query),
    count + PAGE_ROWS + 1,
  )
  return keys.filter((key) => !isClaimed(key))
}

async function fetchClaims(
  reader: Reader,
  { claims }: QueueLayout,
): Promise<{ count: number; isClaimed: (job: Uint8Array) => boolean }> {
  const keys = await listKeys(reader, prefixRange(claims), MAX_CLAIMS)
  const ids = new Set(keys.map((key) => toKeyText(key).slice(claims.length)))
  // Match jobs to claims by job id, which is the last component of a job's key.
  return {
    count: ids.size,
    isClaimed: (job) => ids.has(toKeyText(job).split(SEPARATOR).at(-1) ?? ''),
  }
}

async function listKeys(reader: Reader, range: ByteRange, limit: number): Promise<Uint8Array[]> {
  return (await reader.range(range, { limit, keysOnly: true })).pairs.map(({ key }) => key)
}

function toFoundJob(layout: QueueLayout, pair: Pair): FoundJob {
  const [key, text] = [toKeyText(pair.key), toText(pair.value)]
  const position = key.startsWith(layout.jobs) ? layout.parseJobKey(key) : null
  try {
    const job = { ...parseJob(key, text), ...(position && { dueAt: position.dueAt }) }
    return { stored: pair.key, text, job }
  } catch {
    return { stored: pair.key, text, job: null }
  }
}
