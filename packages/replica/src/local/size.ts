import { ReplicaError } from '../errors.ts'
import type { Settings } from '../options.ts'
import type { Alarms } from './alarms.ts'

const MIB = 1 << 20
/** A generous guess at the time to encode a state. Pauses are multiples of it. */
const ENCODING_MS_PER_MIB = 100
/** However near the limit is, this share of it is applied between two measurements. */
const LEAST_GROWTH = 1 / 32
/** The pause between measurements of a state with room, in times that one takes. */
const PAUSE_FACTOR = 10

/** The size of the state. Only an encoding tells it, so this also decides when one is worth its cost. */
export class Size {
  /** At the last encoding. */
  bytes = 0
  readonly #settings: Settings
  readonly #alarms: Alarms
  #measuredAtMs: number
  /** The size of the entries that have changed the state since. */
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

  /** A state mostly grows by the arguments of its calls; time catches the commands that add more. */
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
          `refused from ${formatBytes(maxStateBytes)} on: @coracle/tables keeps large data on disk`,
      )
  }

  refusal(name: string): ReplicaError {
    return new ReplicaError('UNAVAILABLE', `${name} was not applied: ${this.#describeFull()}`)
  }

  #describeFull(): string {
    return (
      `the state has ${formatBytes(this.bytes)}, and maxStateBytes is ` +
      `${formatBytes(this.#settings.maxStateBytes)}. Delete from it by calls with ` +
      '{ shrinks: true }, raise the limit, or keep large data on disk with @coracle/tables'
    )
  }
}

function formatBytes(bytes: number): string {
  return bytes < MIB ? `${Math.floor(bytes / 1_024)} KiB` : `${Math.floor(bytes / MIB)} MiB`
}
