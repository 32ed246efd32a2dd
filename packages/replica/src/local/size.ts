import { ReplicaError } from '../errors.ts'
import type { Settings } from '../options.ts'
import type { Alarms } from './alarms.ts'

const MIB = 1 << 20
/**
 * A conservative estimate of the time needed to encode the state. Used to lengthen timeouts and
 * intervals for large states.
 */
const ENCODING_MS_PER_MIB = 100
/**
 * Minimum estimated growth that triggers a new size measurement, as a fraction of `maxStateBytes`.
 */
const MIN_GROWTH = 1 / 32
/**
 * Multiplier that throttles periodic size measurements: the minimum interval is 10 times the
 * estimated encoding time. Ignored once the state reaches `maxStateBytes`.
 */
const PAUSE_FACTOR = 10

/**
 * Tracks the size of the state. The size is measured only occasionally, because each measurement
 * has to encode the entire state.
 */
export class StateSize {
  /** The most recently measured size. */
  bytes = 0
  readonly #settings: Settings
  readonly #alarms: Alarms
  #measuredAtMs: number
  /** Bytes of state-changing log entries applied since the last size measurement. */
  #appliedBytes = 0

  constructor(settings: Settings, alarms: Alarms) {
    this.#settings = settings
    this.#alarms = alarms
    this.#measuredAtMs = settings.environment.now()
  }

  get encodingMs(): number {
    return Math.floor(this.bytes / MIB) * ENCODING_MS_PER_MIB
  }

  get isFull(): boolean {
    return this.bytes >= this.#settings.maxStateBytes
  }

  /**
   * Whether to measure the state size again. Measurements are triggered by write volume, and also
   * by elapsed time, because a small command can add a lot of data.
   */
  get isMeasurementDue(): boolean {
    if (this.#appliedBytes === 0) return false
    const { environment, electionMs, maxStateBytes } = this.#settings
    const ageMs = environment.now() - this.#measuredAtMs
    if (this.isFull) return ageMs >= this.encodingMs
    const growthBytes = Math.max((maxStateBytes - this.bytes) / 2, maxStateBytes * MIN_GROWTH)
    return this.#appliedBytes >= growthBytes || ageMs >= electionMs + PAUSE_FACTOR * this.encodingMs
  }

  changed(entryBytes: number): void {
    this.#appliedBytes += entryBytes
  }

  measured(bytes: number): void {
    const { environment, warnStateBytes, maxStateBytes } = this.#settings
    this.bytes = bytes
    this.#appliedBytes = 0
    this.#measuredAtMs = environment.now()
    if (this.isFull) this.#alarms.raise('state-large', this.#describeFull())
    else if (bytes < warnStateBytes) this.#alarms.clear('state-large')
    else
      this.#alarms.raise(
        'state-large',
        `the state and its idempotency keys have reached ${formatBytes(bytes)}, and calls are ` +
          `rejected at ${formatBytes(maxStateBytes)}: use @coracle/tables to keep large data on disk`,
      )
  }

  createError(name: string): ReplicaError {
    return new ReplicaError('UNAVAILABLE', `${name} was not applied: ${this.#describeFull()}`)
  }

  #describeFull(): string {
    return (
      `the state has ${formatBytes(this.bytes)}, and maxStateBytes is ` +
      `${formatBytes(this.#settings.maxStateBytes)}. Delete data using calls with ` +
      '{ shrinks: true }, raise the limit, or keep large data on disk with @coracle/tables'
    )
  }
}

function formatBytes(bytes: number): string {
  return bytes < MIB ? `${Math.floor(bytes / 1_024)} KiB` : `${Math.floor(bytes / MIB)} MiB`
}
