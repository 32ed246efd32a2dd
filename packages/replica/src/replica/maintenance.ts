import { type Applied, type NodeStatus, RaftError, type RaftNode } from '@coracle/raft-core'
import { encode } from '../codec/encode.ts'
import type { Settings } from '../options.ts'
import type { Entry } from '../state/entries.ts'
import type { Result } from '../state/interpreter.ts'
import { sessionOf } from '../state/sessions.ts'
import type { LocalState } from './local-state.ts'

/** While a deadline is running, a restart of all members delays it by at most this and the downtime. */
const MAX_TICK_MS = 10_000
/** The least pause between tasks that encode the state, in election timeouts. */
const PAUSE_TIMEOUTS = 5

/**
 * The entries that no caller asks for. Each task is derived from the state at every tick of the
 * node, so one that fails or is lost with its leader is simply due again.
 */
export class Maintenance {
  readonly #node: RaftNode<Result>
  readonly #local: LocalState
  readonly #settings: Settings
  readonly #fail: (error: Error) => void
  /** When each task may start again; infinite while it runs. */
  readonly #blockedUntilMs = new Map<string, number>()
  #checkedAtMs: number
  #upgradeSinceMs: number | null = null

  constructor(parts: {
    readonly node: RaftNode<Result>
    readonly local: LocalState
    readonly settings: Settings
    readonly fail: (error: Error) => void
  }) {
    this.#node = parts.node
    this.#local = parts.local
    this.#settings = parts.settings
    this.#fail = parts.fail
    this.#checkedAtMs = this.#nowMs
  }

  run(status: NodeStatus): void {
    this.#report()
    this.#compact(status)
    this.#upgrade(status)
    if (status.role !== 'leader') return
    this.#tick(status)
    this.#check(status)
    this.#unregister(status)
  }

  #tick({ appliedIndex }: NodeStatus): void {
    const local = this.#local
    const { nextTickInMs, replicated } = local.interpreter
    const measuredAtMs = this.#nowMs
    // Not rounded: a long timer would be late by the remainders of all ticks.
    const elapsedMs = measuredAtMs - local.tickedAtMs
    if (nextTickInMs === Infinity || elapsedMs < Math.min(nextTickInMs, MAX_TICK_MS)) return
    this.#start('tick', 0, async () => {
      const tick = { after: replicated.tickIndex, elapsedMs, seen: appliedIndex }
      const { index } = await this.#propose({ type: 'tick', ...tick, ...this.#settings.stamp() })
      // Otherwise the clock would lose the time of every commit.
      if (index === local.interpreter.replicated.tickIndex) local.tickedAtMs = measuredAtMs
    })
  }

  /** A process that has just started is checked soon: it may run other code. */
  #check({ membership: { voters } }: NodeStatus): void {
    const { comparison, changeIndex, sessions } = this.#local.interpreter.replicated
    const isDue =
      changeIndex > comparison.index &&
      this.#nowMs - this.#checkedAtMs >= this.#settings.checkIntervalMs
    if (!isDue && Math.max(...sessions.keys()) < comparison.index) return
    this.#start('check', PAUSE_TIMEOUTS, async () => {
      await this.#propose({ type: 'check', voters })
      this.#checkedAtMs = this.#nowMs
    })
  }

  #report(): void {
    const { own, interpreter } = this.#local
    const { voters, digests } = interpreter.replicated.comparison
    const member = this.#node.id
    if (own !== null && voters.includes(member) && !digests.has(member))
      this.#start('report', 0, () => this.#propose({ type: 'report', member, ...own }))
  }

  #unregister({ membership, membershipIndex, commitIndex }: NodeStatus): void {
    if (membershipIndex > commitIndex) return
    for (const { member } of this.#local.interpreter.replicated.sessions.values())
      if (!membership.peers.some(({ id }) => id === member))
        this.#start('unregister', 0, () => this.#propose({ type: 'unregister', member }))
  }

  /** All members must have the next version, not a majority: the others could not apply the log. */
  #upgrade({ role, membership: { peers } }: NodeStatus): void {
    const { interpreter, alarms } = this.#local
    const { sessions, version } = interpreter.replicated
    const behind = peers.filter(({ id }) => (sessionOf(sessions, id)?.version ?? 0) <= version)
    if (behind.length > 0 && behind.length < peers.length) {
      this.#upgradeSinceMs ??= this.#nowMs
      if (this.#nowMs - this.#upgradeSinceMs < this.#settings.checkIntervalMs) return
      const names = behind.map(({ id, address }) => `${address} (${id})`).join(', ')
      return alarms.raise('upgrade-waiting', `version ${version + 1} is waiting for ${names}`)
    }
    this.#upgradeSinceMs = null
    alarms.clear('upgrade-waiting')
    if (role !== 'leader' || behind.length > 0 || !interpreter.canUpgrade) return
    // A leader that is removing itself (§6) was not counted, and may lack the version.
    if (!peers.some(({ id }) => id === this.#node.id)) return
    this.#start('upgrade', PAUSE_TIMEOUTS, async () => {
      // A dry run keeps a failing migration out of the log, so that it can be corrected.
      if (interpreter.tryMigration() !== null)
        await this.#propose({ type: 'upgrade', version: version + 1 })
    })
  }

  /** Code without `previous` cannot apply the entries before an upgrade, so no log may keep them. */
  #compact({ firstIndex }: NodeStatus): void {
    if (firstIndex > this.#local.interpreter.replicated.upgradeIndex) return
    this.#start('compact', PAUSE_TIMEOUTS, async () => {
      await this.#node.reconfigure({ keepEntries: 0 })
      try {
        // Only a new snapshot compacts the log, and it needs a new entry.
        await this.#propose({ type: 'no-op' })
        await this.#node.snapshot()
      } finally {
        await this.#node.reconfigure({ keepEntries: this.#settings.node.keepEntries })
      }
    })
  }

  #start(name: string, pauseTimeouts: number, task: () => Promise<unknown>): void {
    if (this.#nowMs < (this.#blockedUntilMs.get(name) ?? -Infinity)) return
    this.#blockedUntilMs.set(name, Infinity)
    task()
      .finally(() =>
        this.#blockedUntilMs.set(name, this.#nowMs + pauseTimeouts * this.#settings.electionMs),
      )
      .catch((error: Error) => {
        if (!(error instanceof RaftError)) this.#fail(error)
      })
  }

  #propose(entry: Entry): Promise<Applied<Result>> {
    return this.#node.propose(encode(entry, 'entry'))
  }

  get #nowMs(): number {
    return this.#settings.environment.now()
  }
}
