/**
 * Round-robin scheduling of job groups.
 *
 * A group is marked as ready whenever one of its jobs is added or finishes. Workers check only the
 * ready groups. If a group is empty or at its concurrency limit, the worker clears its ready flag.
 * If the group's next job is not due yet, the worker clears the flag and sets a timer for the job's
 * due time.
 */
import type { Operation, Txn } from '@coracle/etcd-client'
import type { Stored } from '../commit/snapshot.ts'
import { narrow, successor } from '../format/keys.ts'
import type { DatedJob, JobScan } from './job-scan.ts'

interface Group {
  readonly name: string
  readonly flag: Stored
  /** The next jobs to start in this group, up to its concurrency limit. */
  readonly next: readonly DatedJob[]
}

export class GroupScheduler {
  readonly #concurrency: number
  /** The round-robin position: the key of the group that was processed last. */
  #latest = ''

  constructor(concurrencyPerGroup: number) {
    this.#concurrency = concurrencyPerGroup
  }

  async search(scan: JobScan): Promise<void> {
    if (scan.capacity === 0) return
    const [flags] = await Promise.all([this.#readFlags(scan), fireTimers(scan)])
    const share = Math.floor(scan.capacity / flags.length)
    const groups = await Promise.all(
      flags.map(async (each) => ({
        ...each,
        next: await this.#readNext(scan, each.name, share),
      })),
    )
    for (const group of groups) {
      if (scan.capacity === 0) return
      this.#latest = group.flag.key
      serve(scan, group)
    }
  }

  /** Returns the next groups that may have runnable jobs, in round-robin order. */
  async #readFlags(scan: JobScan): Promise<Omit<Group, 'next'>[]> {
    const { layout, capacity } = scan
    const parse = (flag: Stored): Omit<Group, 'next'> => ({
      name: layout.parseFlag(flag.key),
      flag,
    })
    const start = successor(this.#latest)
    const parts = [narrow(layout.flags, { from: start }), narrow(layout.flags, { to: start })]
    const flags = await Promise.all(
      parts.map((range) => scan.read(range, { limit: capacity, reverse: false }, parse)),
    )
    return flags.flat().slice(0, capacity)
  }

  async #readNext(scan: JobScan, group: string, share: number): Promise<DatedJob[]> {
    const { attempt, layout } = scan
    const running = await attempt.count(layout.runningIn(group))
    const limit = Math.max(0, Math.min(share, this.#concurrency - running))
    return await scan.readJobs(layout.pendingIn(group), { limit, reverse: false })
  }
}

function serve(scan: JobScan, { name, flag, next }: Group): void {
  const { layout, revision } = scan
  const due = next.filter(({ dueAt }) => scan.isDue(dueAt))
  // Claim these jobs only if no other job in the group has started since the snapshot. Otherwise
  // the group could exceed its concurrency limit.
  const condition = { key: layout.runningIn(name), is: '<', modRevision: revision + 1 } as const
  for (const each of due) scan.offer({ ...each, isSuspect: false, condition })
  if (due.length > 0) return
  const timers = next
    .slice(0, 1)
    .map(({ dueAt }) => ({ put: layout.timer(dueAt, name), value: '' }))
  scan.groupUpdates.push(replace(flag, timers))
}

async function fireTimers(scan: JobScan): Promise<void> {
  const { layout, capacity } = scan
  const timers = await scan.read(layout.timers, { limit: capacity, reverse: false }, (stored) => ({
    ...layout.parseTimer(stored.key),
    stored,
  }))
  for (const { dueAt, group, stored } of timers)
    if (scan.isDue(dueAt))
      scan.groupUpdates.push(replace(stored, [{ put: layout.flag(group), value: '' }]))
}

/**
 * Builds a `txn` that deletes a key and applies `puts`, provided that the key is unchanged. The
 * condition prevents a lost wake-up when a job is added concurrently.
 */
function replace({ key, modRevision }: Stored, puts: readonly Operation[]): Txn {
  return { compare: [{ key, modRevision }], success: [{ delete: key }, ...puts] }
}
