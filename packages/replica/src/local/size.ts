import { ReplicaError } from '../errors.ts'
import type { Settings } from '../options.ts'
import type { Alarms } from './alarms.ts'

const MIB = 1 << 20
/** Conservative estimate of encoding time, used to scale delays. */
const ENCODING_MS_PER_MIB = 100
/** Minimum growth that triggers an early measurement, as a fraction of the size limit. */
const LEAST_GROWTH = 1 / 32
/** Measurement interval while below the limit, as a multiple of the encoding time. */
const PAUSE_FACTOR = 10

/** Tracks the state size. Measuring requires a full encoding, so measurements are throttled. */
export class StateSize {
  /** The most recently measured size. */
  bytes = 0
  readonly #settings: Settings
  readonly #alarms: Alarms
  #measuredAtMs: number
  /** Total size of state-changing entries since the last measurement. */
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
   * Estimates growth from entry sizes. Also measures periodically, because a command can add more
   * data than its argument contains.
   */
  get isMeasurementDue(): boolean {
    if (this.#appliedBytes === 0) return false
    const { environment, electionMs, maxStateBytes } = this.#settings
    const ageMs = environment.now() - this.#measuredAtMs
    if (this.isFull) return ageMs >= this.encodingMs
    const growthBytes = Math.max((maxStateBytes - this.bytes) / 2, maxStateBytes * LEAST_GROWTH)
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

  refusal(name: string): ReplicaError {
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
