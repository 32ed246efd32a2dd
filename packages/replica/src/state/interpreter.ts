import type { LogIndex } from '@coracle/raft-core'
import { decode } from '../codec/decode.ts'
import { encode } from '../codec/encode.ts'
import { ReplicaError } from '../errors.ts'
import type { AnyMachine, Context, Versions } from '../machine.ts'
import type { Comparison } from './comparison.ts'
import { advance, advanceInOrder, type Deadlines, nextTickMs, noDeadlines } from './deadlines.ts'
import type { Batch, Call, Entry, Register, Report, Stamp, Tick, Upgrade } from './entries.ts'
import { applyOncePerKey, forgetKey, type Keys, noKeys } from './idempotency.ts'
import { failureOf, type Outcome } from './outcome.ts'
import { seededRandom } from './random.ts'
import { applyOnce, register, type Sessions, unregister } from './sessions.ts'
import { initialState, migratedState, runCommand, runTimer, timersOf } from './user-code.ts'

/** The format of entries and snapshots. */
const FORMAT = 1

/** Everything that is replicated. A snapshot is this object, encoded. */
export interface Replicated {
  readonly format: number
  /** The running version of the machine; 0 until the first session is registered. */
  version: number
  /** The user's state. */
  state: object
  readonly timers: Deadlines
  readonly sessions: Sessions
  readonly keys: Keys
  /** The sum of all ticks. It never runs faster than the clocks of the members. */
  clockMs: number
  comparison: Comparison
  /** The indexes of the last entries that ticked, upgraded, and ran the user's code. */
  tickIndex: LogIndex
  upgradeIndex: LogIndex
  changeIndex: LogIndex
}

/** The outcomes of a batch; for any other entry, whether it took effect. A void batch is false. */
export type Result = readonly Outcome[] | boolean

/** Receives the errors of the user's code that have no caller. */
export type OnFailure = (type: 'timer-failed' | 'migration-failed', message: string) => void

/** Applies entries to the replicated state. It has no clock, no randomness and no I/O. */
export class Interpreter {
  readonly #versions: Versions
  readonly #onFailure: OnFailure
  #replicated: Replicated = {
    format: FORMAT,
    version: 0,
    state: {},
    timers: noDeadlines(),
    sessions: new Map(),
    keys: noKeys(),
    clockMs: 0,
    comparison: { index: 0, voters: [], digests: new Map() },
    tickIndex: 0,
    upgradeIndex: 0,
    changeIndex: 0,
  }
  #preview: { readonly changeIndex: LogIndex; readonly state: object } | null = null

  constructor(versions: Versions, onFailure: OnFailure) {
    this.#versions = versions
    this.#onFailure = onFailure
  }

  get replicated(): Readonly<Replicated> {
    return this.#replicated
  }

  /** The time after the last tick at which the next is needed; infinite without deadlines. */
  get nextTickInMs(): number {
    const { timers, keys, clockMs } = this.#replicated
    return Math.max(0, Math.min(nextTickMs(timers), nextTickMs(keys.expiry)) - clockMs)
  }

  /**
   * The state in the shape of the newest version, for which selectors are written. Until the
   * upgrade that is a migrated copy. Throws if a migration fails.
   */
  view(): object {
    const { version, changeIndex } = this.#replicated
    let { state } = this.#replicated
    if (this.#preview?.changeIndex === changeIndex) return this.#preview.state
    for (let next = version + 1; next <= this.#versions.newest; next++)
      state = migratedState(this.#versions.get(next), state)
    this.#preview = { changeIndex, state }
    return state
  }

  /** Whether every registered process has the next version. */
  get canUpgrade(): boolean {
    const { sessions, version } = this.#replicated
    return [...sessions.values()].every((session) => session.version > version)
  }

  /** The state of the next version; null, after reporting why, if the migration fails. */
  tryMigration(): object | null {
    const { version, state } = this.#replicated
    const next = this.#versions.get(version + 1)
    try {
      return migratedState(next, state)
    } catch (error) {
      const why = failureOf(error).message
      this.#onFailure(
        'migration-failed',
        `version ${version} keeps running, since migrate failed: ${why}`,
      )
      return null
    }
  }

  /** Throws a TypeError with a path if the user's state holds a value that cannot be encoded. */
  snapshot(): Uint8Array {
    return encode(this.#replicated, 'replica')
  }

  restore(snapshot: Uint8Array): void {
    const replicated = decode(snapshot) as Replicated
    if (replicated.format !== FORMAT) throw unknownFormat('the snapshot')
    if (replicated.version > 0) this.#versions.get(replicated.version)
    this.#replicated = replicated
    this.#preview = null
  }

  apply(entry: Entry, index: LogIndex): Result {
    switch (entry.type) {
      case 'batch':
        return this.#batch(entry, index) ?? false
      case 'tick':
        return this.#tick(entry, index)
      case 'register':
        return this.#register(entry, index)
      case 'unregister':
        return unregister(this.#replicated.sessions, entry.member)
      case 'upgrade':
        return this.#upgrade(entry, index)
      case 'check':
        this.#replicated.comparison = { index, voters: entry.voters, digests: new Map() }
        return true
      case 'report':
        return this.#report(entry)
      case 'no-op':
        return true
      default:
        throw unknownFormat(`entry ${index}`)
    }
  }

  #register(entry: Register, index: LogIndex): boolean {
    const replicated = this.#replicated
    if (replicated.version === 0) {
      replicated.state = initialState(this.#versions.get(entry.version))
      replicated.version = entry.version
      replicated.changeIndex = index
    }
    return register(replicated.sessions, entry, index)
  }

  #batch(batch: Batch, index: LogIndex): readonly Outcome[] | null {
    const { sessions, keys } = this.#replicated
    return applyOnce(sessions, batch, (limits) => {
      const machine = this.#machine
      const context = this.#beginChange(batch, index)
      const run = (call: Call): Outcome => runCommand(machine, context, call)
      const entry = { index, limits }
      return batch.calls.map((call) => applyOncePerKey(keys, call, entry, run))
    })
  }

  #tick(tick: Tick, index: LogIndex): boolean {
    const replicated = this.#replicated
    // Two leaders may have measured the same interval.
    if (tick.after !== replicated.tickIndex) return false
    replicated.tickIndex = index
    replicated.clockMs += tick.elapsedMs
    const { clockMs, keys, timers } = replicated
    const moment = { clockMs, seen: tick.seen }
    advanceInOrder(keys.expiry, moment, (key) => forgetKey(keys, key))
    let context: Context<object> | undefined
    advance(timers, moment, (name) => {
      context ??= this.#beginChange(tick, index)
      const failure = runTimer(this.#machine, context, name)
      if (failure !== null)
        this.#onFailure('timer-failed', `onTimer threw for ${name}: ${failure.message}`)
    })
    return true
  }

  #upgrade({ version }: Upgrade, index: LogIndex): boolean {
    const replicated = this.#replicated
    // Since the proposal, another leader may have upgraded, or a member may have been rolled back.
    if (version !== replicated.version + 1 || !this.canUpgrade) return false
    const state = this.tryMigration()
    // A failure counts too: a replay with a corrected migration would upgrade here.
    replicated.upgradeIndex = index
    if (state === null) return false
    replicated.state = state
    replicated.version = version
    replicated.changeIndex = index
    return true
  }

  #report({ check, member, digest }: Report): boolean {
    const { index, digests } = this.#replicated.comparison
    if (check !== index || digests.has(member)) return false
    digests.set(member, digest)
    return true
  }

  get #machine(): AnyMachine {
    return this.#versions.get(this.#replicated.version)
  }

  /** Frozen, so that an assignment to `context.state` fails instead of being lost. */
  #beginChange({ now, seed }: Stamp, index: LogIndex): Context<object> {
    const { state, timers } = this.#replicated
    this.#replicated.changeIndex = index
    return Object.freeze({
      state,
      now,
      random: seededRandom(seed),
      timers: timersOf(this.#machine, timers, index),
    })
  }
}

function unknownFormat(what: string): ReplicaError {
  return new ReplicaError(
    'VERSION_MISSING',
    `${what} was written by a newer @coracle/replica, or by another state machine`,
  )
}
