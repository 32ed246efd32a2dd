/**
 * Finds the due jobs that have no group, and those that a worker has left behind, without reading all that run.
 *
 * Jobs stay at the beginning of the queue while they run, so a worker begins after the *front*, the job that
 * was claimed last. If there are more jobs up to the front than there are claims, some of them are free: their
 * commit was late, or their worker has died.
 */
import { narrow, prefixRange, type Range, successor } from '../format/keys.ts'
import { skipPast } from '../tables/listing.ts'
import type { Candidate, Survey } from './survey.ts'

/** A few free jobs are probably just behind the front. If there are more, the oldest must come first. */
const MAX_STRAGGLERS = 16

/** Begins at the front, which the snapshot must have loaded. */
export async function searchFromFront(survey: Survey): Promise<void> {
  const { attempt, layout } = survey
  const front = layout.jobs + (attempt.peek(layout.front) ?? '')
  const ahead = narrow(layout.plain, { from: successor(front) })
  const behind = narrow(layout.claimable, { to: ahead.from })
  const [claims, jobsBehind, next] = await Promise.all([
    attempt.count(prefixRange(layout.claims)),
    attempt.count(behind),
    findDue(survey, ahead),
  ])
  survey.claims = claims
  const free = jobsBehind + next.claimed - claims
  if (free > MAX_STRAGGLERS) return await offerFromBeginning(survey)
  for (const each of await findStragglers(survey, behind, free)) survey.offer(each)
  for (const each of next.due) survey.offer(each)
}

/** Relies on no count, and so also finds the claims that the worker does not know of. */
export async function sweep(survey: Survey): Promise<void> {
  const all = { limit: Infinity, reverse: false }
  survey.claims = (await survey.attempt.scan(prefixRange(survey.layout.claims), all)).length
  await offerFromBeginning(survey)
}

async function offerFromBeginning(survey: Survey): Promise<void> {
  for (const each of (await findDue(survey, survey.layout.claimable)).due) survey.offer(each)
}

/** The first jobs of the range that the survey can take, and how many with a claim lie among them. */
async function findDue(
  survey: Survey,
  range: Range,
): Promise<{ due: Candidate[]; claimed: number }> {
  const { room } = survey
  const found = { due: [] as Candidate[], claimed: 0 }
  for await (const each of readJobs(survey, range, { limit: room, reverse: false })) {
    const isPlain = each?.job.group === undefined
    if (each === null) found.claimed++
    else if (isPlain && !each.isOwn && !survey.isDue(each.dueAt)) break
    else if (survey.accepts(each, found.due)) found.due.push({ ...each, isFront: isPlain })
    if (found.due.length === room) break
  }
  return found
}

/** Those that are due of the last `count` free jobs of the range, in ascending order. */
async function findStragglers(survey: Survey, range: Range, count: number): Promise<Candidate[]> {
  const free: Candidate[] = []
  for await (const each of readJobs(survey, range, { limit: count, reverse: true }))
    if (each !== null && free.unshift(each) === count) break
  return free.filter(({ isOwn, dueAt }) => isOwn || survey.isDue(dueAt))
}

/** Null for a job that a handler has. `limit` is for the first page, and each further one is twice as long. */
async function* readJobs(
  survey: Survey,
  whole: Range,
  { limit, reverse }: { limit: number; reverse: boolean },
): AsyncGenerator<Candidate | null, void> {
  const { attempt, layout } = survey
  for (let range = whole; limit > 0; limit *= 2) {
    const page = await survey.readJobs(range, { limit, reverse })
    await attempt.getAll(page.map(({ job }) => layout.claim(job.id)))
    for (const each of page) {
      const claim = attempt.snapshot.peek(layout.claim(each.job.id))
      const isOwn = claim?.value === survey.worker && !survey.isRunning(each.job.id)
      // A claim puts a job again, or moves it if it has a group, and every outcome removes its key.
      const claims = each.stored.version - (each.job.group === undefined ? 1 : 0)
      // A claim that another tool has copied without its lease would never end.
      if (claim?.hasLease && !isOwn) yield null
      else yield { ...each, isOwn, isSuspect: claims > (isOwn ? 1 : 0) }
    }
    const last = page[limit - 1]
    if (last === undefined) return
    range = skipPast(range, last.key, reverse)
  }
}
