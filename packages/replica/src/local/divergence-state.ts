import type { LogIndex, NodeId } from '@coracle/raft-core'
import { ReplicaError } from '../errors.ts'
import type { Settings } from '../options.ts'
import {
  type Comparison,
  type DistrustReason,
  findAgreed,
  INVALID,
  checkResultFor,
} from '../state/comparison.ts'
import type { Alarms } from './alarms.ts'
import type { Finding } from './replay-rules.ts'

const CAUSES =
  'a command is not deterministic, stores a module-level object, or differs between members'

/**
 * Tracks whether this replica's state has diverged from the rest of the cluster. A replica that may
 * have diverged stops serving requests until its state is verified or repaired.
 */
export class DivergenceState {
  /** Why the state may have diverged, or null if no divergence is suspected. */
  finding: Finding | null = null
  /** The log index of the latest consistency check, and this replica's state hash at that index. */
  own: { readonly check: LogIndex; readonly digest: string } | null = null
  /** Whether any consistency check has completed since startup. */
  wasCompared = false
  /**
   * Members from which this replica can fetch the correct state. Set once this replica is known to
   * have diverged.
   */
  sources: readonly NodeId[] = []
  /**
   * Timestamp used to detect a stalled consistency check. Reset after log replay and whenever the
   * state is hashed.
   */
  progressAtMs: number
  /**
   * Set when a snapshot is required because log replay could not rebuild the current state, for
   * example after a divergence repair.
   */
  needsSnapshot = false
  repairs = 0
  /** Whether the source of a command or of `onTimer` differs between members. */
  codeDiffers = false
  /** Log index of the last entry that ran user code while the members' code differed. */
  suspectIndex: LogIndex = 0
  /** Log index of the last consistency check that was decided without a repair of this replica. */
  #keptIndex: LogIndex = 0
  readonly #settings: Settings
  readonly #alarms: Alarms

  constructor(settings: Settings, alarms: Alarms) {
    this.#settings = settings
    this.#alarms = alarms
    this.progressAtMs = settings.environment.now()
  }

  /**
   * The reason this replica's state is untrusted, or undefined if it is trusted. Reported with the
   * state hash in consistency checks.
   */
  get doubt(): DistrustReason | undefined {
    const doubt = this.finding?.doubt
    return doubt !== 'contradicted' && this.own?.digest === INVALID ? 'invalid' : doubt
  }

  /** Notes that user code has changed the state, here or on the member that took a snapshot. */
  changed(index: LogIndex): void {
    if (this.codeDiffers && this.#settings.onDivergence !== 'alarm') this.suspectIndex = index
  }

  /** Whether results that depend on the entry at `suspectIndex` are safe from a repair. */
  isConfirmed(suspectIndex: LogIndex): boolean {
    return suspectIndex <= this.#keptIndex
  }

  replayed(finding: Finding): void {
    this.#progressed()
    this.needsSnapshot = true
    if (this.#settings.onDivergence === 'alarm') this.#warn(finding)
    else this.finding = finding
  }

  checked(check: LogIndex, digest: string): void {
    this.own = { check, digest }
    this.#progressed()
  }

  /**
   * Compares this replica's state hash with the hashes that the voters reported. If this replica
   * has diverged and `onDivergence` is `'stop'`, throws `DIVERGED`.
   */
  compare(comparison: Comparison): void {
    if (this.own === null) return
    const { check, digest } = this.own
    const result = checkResultFor(digest, comparison)
    const agreed = findAgreed(comparison)
    // Skip the repair. The authoritative state cannot be serialised, so it cannot be transferred to
    // this replica.
    if (agreed === INVALID)
      return this.doubt === 'contradicted' ? undefined : this.#confirm(comparison)
    if (result === 'confirmed') return this.#confirm(comparison)
    if (result === 'open' || (result === 'disputed' && this.finding !== null)) return
    const others = {
      outvoted: 'the majority state',
      overruled: 'the state chosen by the leader',
      disputed: 'the state of another voter',
    }[result]
    const why = `the state at entry ${check} differs from ${others}: ${this.finding?.why ?? CAUSES}`
    if (result === 'disputed') return this.#alarms.raise('diverged', why)
    this.wasCompared = true
    const { onDivergence } = this.#settings
    if (onDivergence === 'stop' && (result === 'outvoted' || this.finding !== null))
      throw new ReplicaError(
        'DIVERGED',
        `${why}. Fix the code, then start once without onDivergence to repair this replica`,
      )
    this.#alarms.raise('diverged', why)
    if (onDivergence !== 'heal') {
      this.#keptIndex = check
      return
    }
    this.finding ??= { doubt: 'unverified', why: CAUSES }
    this.sources = [...comparison.digests].filter(([, its]) => its === agreed).map(([id]) => id)
  }

  /** Discards the consistency check results after a snapshot is restored. */
  replaced(): void {
    this.own = null
    this.sources = []
  }

  repaired(): void {
    this.replaced()
    this.finding = null
    this.needsSnapshot = true
    this.repairs += 1
  }

  /**
   * Creates the startup error for a log replay mismatch that cannot be repaired from another
   * member.
   */
  createError({ why, isMissing }: Finding): ReplicaError {
    return new ReplicaError(
      isMissing ? 'VERSION_MISSING' : 'DIVERGED',
      `${why}: start the previous code once more and close() it, or accept the changed state by ` +
        "starting once with onDivergence: 'alarm'",
    )
  }

  #confirm({ index, digests, doubts, ruling }: Comparison): void {
    this.#keptIndex = index
    const trusted = [...digests].filter(([id]) => doubts?.has(id) !== true)
    const hasWitness = trusted.some(([, digest]) => digest === this.own?.digest)
    if (this.finding !== null && !hasWitness) this.#warn(this.finding)
    this.finding = null
    this.sources = []
    this.wasCompared = true
    // Clear the `diverged` alarm, unless healthy replicas reported conflicting hashes and the
    // leader had to break the tie.
    if (ruling === undefined || trusted.every(([, digest]) => digest === ruling))
      this.#alarms.clear('diverged')
  }

  #progressed(): void {
    this.progressAtMs = this.#settings.environment.now()
  }

  #warn({ why }: Finding): void {
    this.#settings.log({ level: 'warn', type: 'state-unverified', message: why })
  }
}
