import type { LogIndex, NodeStatus } from '@coracle/raft-core'
import { isContested } from '../state/comparison.ts'
import { type ReplicaDeps, PAUSE_TIMEOUTS, propose } from './tasks.ts'

/**
 * Maximum interval between replicated clock updates while timers are active. A full cluster restart
 * delays a timer by at most this interval plus the downtime.
 */
const MAX_TICK_MS = 10_000
/**
 * Multiplier that throttles snapshots on an idle replica: the minimum interval is 100 times the
 * estimated encoding time.
 */
const IDLE_SNAPSHOT_FACTOR = 100

/**
 * Periodic background work: fires timers, removes the sessions of former members, takes snapshots
 * and compacts the log.
 */
export class Maintenance {
  readonly #deps: ReplicaDeps
  /** When the leader detected each learner's shutdown, keyed by session ID. */
  #absentSinceMs = new Map<LogIndex, number>()
  #lastChange = { revision: 0, atMs: 0 }

  constructor(deps: ReplicaDeps) {
    this.#deps = deps
  }

  run(status: NodeStatus): void {
    const { local, tasks } = this.#deps
    local.uptime.tick({ hasLeader: status.leader !== null })
    if (local.size.isMeasurementDue)
      tasks.start('measure', 0, async () => await local.slicer.run(local.maybeMeasure()))
    if (local.isTrusted) {
      this.#compact(status)
      this.#snapshot(status)
    }
    if (status.role !== 'leader') return
    this.#tick(status)
    this.#unregister(status)
    this.#markDeparted(status)
  }

  #tick({ appliedIndex }: NodeStatus): void {
    const { local, settings, tasks } = this.#deps
    // Do not fire timers if log replay produced the wrong state. Startup may be about to fail, and
    // running the new `onTimer` code would prevent a rollback to the old code.
    if (local.divergence.finding?.doubt === 'contradicted') return
    const { nextTickInMs, replicated } = local.interpreter
    const measuredAtMs = local.uptime.now()
    // Do not round the elapsed time, because rounding errors would accumulate and delay long
    // timers.
    const elapsedMs = measuredAtMs - local.tickedAtMs
    if (nextTickInMs === Infinity || elapsedMs < Math.min(nextTickInMs, MAX_TICK_MS)) return
    tasks.start('tick', 0, async () => {
      const tick = { after: replicated.tickIndex, elapsedMs, seen: appliedIndex }
      const { index } = await propose(this.#deps, { type: 'tick', ...tick, ...settings.stamp() })
      // Measure the next interval from when this entry was proposed, not from when it was applied.
      // Otherwise the replicated clock would fall behind by the commit latency on every update.
      if (index === local.interpreter.replicated.tickIndex) local.tickedAtMs = measuredAtMs
    })
  }

  #unregister({ membership, membershipIndex, commitIndex }: NodeStatus): void {
    const { local, tasks } = this.#deps
    if (membershipIndex > commitIndex) return
    for (const { member } of local.interpreter.replicated.sessions.values())
      if (!membership.peers.some(({ id }) => id === member))
        tasks.start('unregister', 0, () => propose(this.#deps, { type: 'unregister', member }))
  }

  /**
   * Marks learners that have been down for `absenceMs` as `departed`, so that they stop blocking
   * upgrades. The grace period allows for ordinary restarts.
   */
  #markDeparted({ membership: { learners } }: NodeStatus): void {
    const { local, settings, tasks } = this.#deps
    const nowMs = settings.environment.now()
    const absent = [...local.interpreter.replicated.sessions.values()].filter(
      ({ member, absence }) => absence === 'closed' && learners.includes(member),
    )
    this.#absentSinceMs = new Map(
      absent.map(({ id }) => [id, this.#absentSinceMs.get(id) ?? nowMs]),
    )
    for (const [session, sinceMs] of this.#absentSinceMs)
      if (nowMs - sinceMs >= settings.absenceMs)
        tasks.start('departed', 0, () =>
          propose(this.#deps, { type: 'absence', session, absence: 'departed' }),
        )
  }

  /**
   * Takes a snapshot after divergence is detected or when the replica is idle, so that crash
   * recovery does not need to replay the log.
   */
  #snapshot({ snapshotIndex }: NodeStatus): void {
    const { local, settings, tasks } = this.#deps
    const { environment, electionMs, node } = settings
    const { revision, replicated } = local.interpreter
    const { comparison, changeIndex } = replicated
    const nowMs = environment.now()
    if (revision !== this.#lastChange.revision) this.#lastChange = { revision, atMs: nowMs }
    const isIdle = node.snapshotAgeMs > 0 && nowMs - this.#lastChange.atMs >= electionMs / 2
    const save = (): Promise<void> => saveState(this.#deps)
    if (
      local.divergence.needsSnapshot ||
      (isContested(comparison) && snapshotIndex < comparison.index)
    )
      tasks.start('save', electionMs, save)
    else if (isIdle && snapshotIndex < changeIndex)
      tasks.start('rest', electionMs + IDLE_SNAPSHOT_FACTOR * local.size.encodingMs, save)
  }

  /**
   * Compacts the Raft log past the last upgrade. Replaying older entries would require the previous
   * state machine version, which the application may drop in its next release.
   */
  #compact({ firstIndex }: NodeStatus): void {
    const { node, local, settings, tasks } = this.#deps
    if (firstIndex > local.interpreter.replicated.upgradeIndex) return
    tasks.start('compact', PAUSE_TIMEOUTS * settings.electionMs, async () => {
      await node.reconfigure({ keepEntries: 0 })
      try {
        // Append a no-op entry first. Raft compacts the log only when it takes a snapshot, and it
        // skips the snapshot if there are no new entries.
        await propose(this.#deps, { type: 'no-op' })
        await node.snapshot()
      } finally {
        await node.reconfigure({ keepEntries: settings.node.keepEntries })
      }
    })
  }
}

/**
 * Takes a snapshot. Rejects with a `RaftError` if the state may have diverged or cannot be encoded.
 */
export async function saveState({ node, local }: ReplicaDeps): Promise<void> {
  const { divergence } = local
  const { repairs } = divergence
  await node.snapshot()
  if (divergence.repairs === repairs) divergence.needsSnapshot = false
}
