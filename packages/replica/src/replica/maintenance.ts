import type { LogIndex, NodeStatus } from '@coracle/raft-core'
import { isContested } from '../state/comparison.ts'
import { type Parts, PAUSE_TIMEOUTS, propose } from './tasks.ts'

/** While a deadline is running, a restart of all members delays it by at most this and the downtime. */
const MAX_TICK_MS = 10_000
/** The pause between the snapshots of a resting state, in times that one takes. */
const REST_FACTOR = 100

/** Keeps the clock running, the sessions current, and the log short. */
export class Maintenance {
  readonly #parts: Parts
  /** Since when this leader has seen each closed session without a vote. */
  #absentSinceMs = new Map<LogIndex, number>()
  #lastChange = { revision: 0, atMs: 0 }

  constructor(parts: Parts) {
    this.#parts = parts
  }

  run(status: NodeStatus): void {
    const { local, tasks } = this.#parts
    local.uptime.tick({ hasLeader: status.leader !== null })
    if (local.size.isMeasurementDue)
      tasks.start('measure', 0, async () => await local.slices.run(local.maybeMeasure()))
    if (local.isTrusted) {
      this.#compact(status)
      this.#snapshot(status)
    }
    if (status.role !== 'leader') return
    this.#tick(status)
    this.#unregister(status)
    this.#noteDeparted(status)
  }

  #tick({ appliedIndex }: NodeStatus): void {
    const { local, settings, tasks } = this.#parts
    // This start may yet be refused. If its `onTimer` had run, the previous code would be refused too.
    if (local.standing.finding?.doubt === 'contradicted') return
    const { nextTickInMs, replicated } = local.interpreter
    const measuredAtMs = local.uptime.now()
    // Not rounded: a long timer would be late by the remainders of all ticks.
    const elapsedMs = measuredAtMs - local.tickedAtMs
    if (nextTickInMs === Infinity || elapsedMs < Math.min(nextTickInMs, MAX_TICK_MS)) return
    tasks.start('tick', 0, async () => {
      const tick = { after: replicated.tickIndex, elapsedMs, seen: appliedIndex }
      const { index } = await propose(this.#parts, { type: 'tick', ...tick, ...settings.stamp() })
      // Otherwise the clock would lose the time of every commit.
      if (index === local.interpreter.replicated.tickIndex) local.tickedAtMs = measuredAtMs
    })
  }

  #unregister({ membership, membershipIndex, commitIndex }: NodeStatus): void {
    const { local, tasks } = this.#parts
    if (membershipIndex > commitIndex) return
    for (const { member } of local.interpreter.replicated.sessions.values())
      if (!membership.peers.some(({ id }) => id === member))
        tasks.start('unregister', 0, () => propose(this.#parts, { type: 'unregister', member }))
  }

  /** A replaced machine stays a learner for long. One that only restarts registers again before this. */
  #noteDeparted({ membership: { learners } }: NodeStatus): void {
    const { local, settings, tasks } = this.#parts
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
          propose(this.#parts, { type: 'absence', session, absence: 'departed' }),
        )
  }

  /** Leaves a crash nothing to replay after a divergence, or once the state has come to rest. */
  #snapshot({ snapshotIndex }: NodeStatus): void {
    const { local, settings, tasks } = this.#parts
    const { environment, electionMs, node } = settings
    const { revision, replicated } = local.interpreter
    const { comparison, changeIndex } = replicated
    const nowMs = environment.now()
    if (revision !== this.#lastChange.revision) this.#lastChange = { revision, atMs: nowMs }
    const isResting = node.snapshotAgeMs > 0 && nowMs - this.#lastChange.atMs >= electionMs / 2
    const save = (): Promise<void> => saveState(this.#parts)
    if (local.standing.isUnsaved || (isContested(comparison) && snapshotIndex < comparison.index))
      tasks.start('save', electionMs, save)
    else if (isResting && snapshotIndex < changeIndex)
      tasks.start('rest', electionMs + REST_FACTOR * local.size.encodingMs, save)
  }

  /** Code without `previous` cannot apply the entries before an upgrade, so no log may keep them. */
  #compact({ firstIndex }: NodeStatus): void {
    const { node, local, settings, tasks } = this.#parts
    if (firstIndex > local.interpreter.replicated.upgradeIndex) return
    tasks.start('compact', PAUSE_TIMEOUTS * settings.electionMs, async () => {
      await node.reconfigure({ keepEntries: 0 })
      try {
        // Only a new snapshot compacts the log, and it needs a new entry.
        await propose(this.#parts, { type: 'no-op' })
        await node.snapshot()
      } finally {
        await node.reconfigure({ keepEntries: settings.node.keepEntries })
      }
    })
  }
}

/** Takes a snapshot. Rejects with a `RaftError` if the state is in doubt, or cannot be encoded. */
export async function saveState({ node, local }: Parts): Promise<void> {
  const { standing } = local
  const { healings } = standing
  await node.snapshot()
  if (standing.healings === healings) standing.isUnsaved = false
}
