/**
 * Finds runnable ungrouped jobs, including jobs whose worker crashed.
 *
 * Running jobs stay at the head of the queue. To skip them, the scan starts after the most recently
 * claimed job (the `front` cursor). A job before the cursor can still be unclaimed if it committed
 * late or its worker crashed. The scan detects that case by comparing the number of jobs before the
 * cursor with the number of claims.
 */
import { narrow, prefixRange, type Range, successor, skipPast } from '../format/keys.ts'
import type { Candidate, JobScan } from './job-scan.ts'

/**
 * If at most this many jobs before the cursor are unclaimed, search backwards from the cursor.
 * Otherwise scan from the head of the queue, so that the oldest jobs run first.
 */
const MAX_STRAGGLERS = 16

/** Scans from the `front` cursor, which must already be loaded in the snapshot. */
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
 * Scans the queue from the beginning. Also finds jobs that this worker has claimed but is not
 * running.
 */
export async function sweep(scan: JobScan): Promise<void> {
  const all = { limit: Infinity, reverse: false }
  scan.claims = (await scan.attempt.scan(prefixRange(scan.layout.claims), all)).length
  await offerFromBeginning(scan)
}

async function offerFromBeginning(scan: JobScan): Promise<void> {
  for (const each of (await findDue(scan, scan.layout.claimable)).due) scan.offer(each)
}

/** Returns the first claimable jobs in the range, and the number of claimed jobs skipped. */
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
 * Finds the last `count` unclaimed jobs in the range, and returns the due jobs in ascending order.
 */
async function findStragglers(scan: JobScan, range: Range, count: number): Promise<Candidate[]> {
  const free: Candidate[] = []
  for await (const each of readJobs(scan, range, { limit: count, reverse: true }))
    if (each !== null && free.unshift(each) === count) break
  return free.filter(({ isOwn, dueAt }) => isOwn || scan.isDue(dueAt))
}

/**
 * Yields each job, or null if it is already running. The page size starts at `limit` and doubles.
 */
async function* readJobs(
  scan: JobScan,
  whole: Range,
  { limit, reverse }: { limit: number; reverse: boolean },
): AsyncGenerator<Candidate | null, void> {
  const { attempt, layout } = scan
  for (let range = whole; limit > 0; limit *= 2) {
    const page = await scan.readJobs(range, { limit, reverse })
    await attempt.getAll(page.map(({ job }) => layout.claim(job.id)))
    for (const each of page) {
      const claim = attempt.snapshot.peek(layout.claim(each.job.id))
      const isOwn = claim?.value === scan.worker && !scan.isRunning(each.job.id)
      // The key's version shows how many times the job was claimed without a recorded outcome.
      // Every claim writes the key, and recording an outcome deletes it. For an ungrouped job, the
      // first write is the enqueue.
      const claims = each.stored.version - (each.job.group === undefined ? 1 : 0)
      // Ignore a claim that has no lease (for example, after the keys were copied), because it
      // would never expire.
      if (claim?.hasLease && !isOwn) yield null
      else yield { ...each, isOwn, isSuspect: claims > (isOwn ? 1 : 0) }
    }
    const last = page[limit - 1]
    if (last === undefined) return
    range = skipPast(range, last.key, reverse)
  }
}
