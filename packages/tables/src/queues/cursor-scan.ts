/**
 * Finds runnable jobs that do not belong to a group, including jobs whose worker crashed.
 *
 * Jobs stay in the queue while they run. To avoid reading them repeatedly, workers scan from a
 * shared cursor (`front`), which points to the most recently claimed job. There can still be
 * unclaimed jobs before the cursor, for example after a worker crash. Workers detect them by
 * comparing the number of jobs before the cursor with the number of claims.
 */
import { narrow, prefixRange, type Range, successor, skipPast } from '../format/keys.ts'
import type { Candidate, JobScan } from './job-scan.ts'

/**
 * The maximum number of missed jobs (unclaimed jobs before the cursor) to find with a backward
 * scan. If there are more, the queue is scanned from the start, so that the oldest jobs run first.
 */
const MAX_STRAGGLERS = 16

/**
 * Searches for runnable jobs, starting at the queue's cursor. The caller must load the cursor key
 * first.
 */
export async function searchFromFront(scan: JobScan): Promise<void> {
  const { attempt, layout } = scan
  const front = layout.jobs + (attempt.peek(layout.front) ?? '')
  const ahead = narrow(layout.plain, { from: successor(front) })
  const behind = narrow(layout.claimable, { to: ahead.from })
  const [claims, jobsBehind, next] = await Promise.all([
    attempt.count(prefixRange(layout.claims)),
    attempt.count(behind),
    findDue(scan, ahead),
  ])
  scan.claims = claims
  const free = jobsBehind + next.claimed - claims
  if (free > MAX_STRAGGLERS) return await offerFromBeginning(scan)
  for (const each of await findStragglers(scan, behind, free)) scan.offer(each)
  for (const each of next.due) scan.offer(each)
}

/**
 * Searches for runnable jobs from the start of the queue. This also recovers jobs that this worker
 * claimed but never started.
 */
export async function sweep(scan: JobScan): Promise<void> {
  const all = { limit: Infinity, reverse: false }
  scan.claims = (await scan.attempt.scan(prefixRange(scan.layout.claims), all)).length
  await offerFromBeginning(scan)
}

async function offerFromBeginning(scan: JobScan): Promise<void> {
  for (const each of (await findDue(scan, scan.layout.claimable)).due) scan.offer(each)
}

/**
 * Finds unclaimed jobs in the range that are ready to run, up to the worker's capacity. Also
 * returns how many running jobs were skipped.
 */
async function findDue(
  scan: JobScan,
  range: Range,
): Promise<{ due: Candidate[]; claimed: number }> {
  const { capacity } = scan
  const found = { due: [] as Candidate[], claimed: 0 }
  for await (const each of readJobs(scan, range, { limit: capacity, reverse: false })) {
    const isPlain = each?.job.group === undefined
    if (each === null) found.claimed++
    else if (isPlain && !each.isOwn && !scan.isDue(each.dueAt)) break
    else if (scan.accepts(each, found.due)) found.due.push({ ...each, isFront: isPlain })
    if (found.due.length === capacity) break
  }
  return found
}

/**
 * Searches the range backwards for `count` unclaimed jobs. Returns the jobs that are due, oldest
 * first.
 */
async function findStragglers(scan: JobScan, range: Range, count: number): Promise<Candidate[]> {
  const free: Candidate[] = []
  for await (const each of readJobs(scan, range, { limit: count, reverse: true }))
    if (each !== null && free.unshift(each) === count) break
  return free.filter(({ isOwn, dueAt }) => isOwn || scan.isDue(dueAt))
}

/**
 * Iterates over the jobs in a range, yielding null in place of each running job. The first request
 * reads `limit` jobs, and the page size doubles with each request.
 */
async function* readJobs(
  scan: JobScan,
  fullRange: Range,
  { limit, reverse }: { limit: number; reverse: boolean },
): AsyncGenerator<Candidate | null, void> {
  const { attempt, layout } = scan
  for (let range = fullRange; limit > 0; limit *= 2) {
    const page = await scan.readJobs(range, { limit, reverse })
    await attempt.getAll(page.map(({ job }) => layout.claim(job.id)))
    for (const each of page) {
      const claim = attempt.snapshot.peek(layout.claim(each.job.id))
      const isOwn = claim?.value === scan.worker && !scan.isRunning(each.job.id)
      // Derive the number of unfinished attempts from the job key's version. Starting an attempt
      // increments the version, and finishing it deletes the key. For an ungrouped job, the version
      // also counts the write that enqueued the job.
      const claims = each.stored.version - (each.job.group === undefined ? 1 : 0)
      // A job counts as running only if its claim key has a lease. A claim without a lease, such as
      // one copied from another cluster, would block the job indefinitely.
      if (claim?.hasLease && !isOwn) yield null
      else yield { ...each, isOwn, isSuspect: claims > (isOwn ? 1 : 0) }
    }
    const last = page[limit - 1]
    if (last === undefined) return
    range = skipPast(range, last.key, reverse)
  }
}
