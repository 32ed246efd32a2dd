/**
 * Finds the due jobs that have no group, and those that a worker has left behind, without reading all that run.
 *
 * Jobs stay at the beginning of the queue while they run, so a worker begins after the *front*, the job that
 * was claimed last. If there are more jobs up to the front than there are claims, some of them are free: their
 * commit was late, or their worker has died.
 */
import { compareKeys, narrow, type Range, successor } from '../format/keys.ts'
import { skipPast } from '../tables/listing.ts'
import type { Candidate, Survey } from './survey.ts'

/** A few free jobs are probably just behind the front. If there are more, the oldest must come first. */
const MAX_STRAGGLERS = 16

export class FrontSearch {
  readonly #survey: Survey
  readonly #lease: string
  /** How many jobs with a claim it has passed. */
  #claimed = 0

  /** `lease` is as the claims of the worker name it. */
  constructor(survey: Survey, lease: string) {
    this.#survey = survey
    this.#lease = lease
  }

  /** Begins at the front, which the snapshot must have loaded. `claims` is the number of all claims. */
  async fromFront(claims: number): Promise<void> {
    const { attempt, layout, found } = this.#survey
    const front = layout.jobs + (attempt.peek(layout.front) ?? '')
    const ahead = narrow(layout.plain, { from: successor(front) })
    const behind = narrow(layout.claimable, { to: ahead.from })
    const free = (await attempt.count(behind)) - claims
    if (free > MAX_STRAGGLERS) return await this.fromBeginning()
    if (free > 0) await this.#searchBack(behind, free)
    this.#claimed = 0
    await this.#searchOn(ahead)
    // Each claim that is ahead has hidden a free job from the count, if there is one.
    if (this.#claimed > 0 && found.length === 0) await this.fromBeginning()
  }

  /** Relies on no count, and so also finds the claims that the worker does not know of. */
  async fromBeginning(): Promise<void> {
    const { layout } = this.#survey
    await this.#searchOn(narrow(layout.claimable, { to: layout.plain.from }))
    await this.#searchOn(layout.plain)
  }

  async #searchOn(range: Range): Promise<void> {
    const survey = this.#survey
    if (survey.room === 0) return
    for await (const candidate of this.#readFree(range, { limit: survey.room, reverse: false })) {
      const isPlain = compareKeys(candidate.key, survey.layout.plain.from) >= 0
      if (isPlain && !candidate.isOwn && !survey.isDue(candidate.dueAt)) return
      survey.offer({ ...candidate, isFront: isPlain })
      if (survey.room === 0) return
    }
  }

  async #searchBack(range: Range, count: number): Promise<void> {
    const free: Candidate[] = []
    for await (const candidate of this.#readFree(range, { limit: count, reverse: true }))
      if (free.unshift(candidate) === count) break
    for (const candidate of free)
      if (candidate.isOwn || this.#survey.isDue(candidate.dueAt)) this.#survey.offer(candidate)
  }

  /** The jobs that no handler has. `limit` is for the first page, and each further one is twice as long. */
  async *#readFree(
    whole: Range,
    { limit, reverse }: { limit: number; reverse: boolean },
  ): AsyncGenerator<Candidate, void> {
    const survey = this.#survey
    const { attempt, layout } = survey
    for (let range = whole; ; limit *= 2) {
      const page = await survey.readJobs(range, { limit, reverse })
      await attempt.getAll(page.map(({ job }) => layout.claim(job.id)))
      for (const each of page) {
        const claim = attempt.snapshot.peek(layout.claim(each.job.id))
        const isOwn = claim?.value === this.#lease && !survey.hasPassed(each.job.id)
        // A claim puts a job again, or moves it if it has a group, and every outcome removes its key.
        const claims = each.stored.version - (each.job.group === undefined ? 1 : 0)
        // A claim that another tool has copied without its lease would never end.
        if (claim?.hasLease && !isOwn) this.#claimed++
        else yield { ...each, isOwn, isSuspect: claims > (isOwn ? 1 : 0) }
      }
      const last = page[limit - 1]
      if (last === undefined) return
      range = skipPast(range, last.key, reverse)
    }
  }
}
