import { assert, type Command, type LogIndex, type StateMachine } from '@coracle/raft-core'
import { decode } from '../codec/decode.ts'
import { digestOf } from '../codec/digest.ts'
import { encode } from '../codec/encode.ts'
import { ReplicaError } from '../errors.ts'
import type { Versions } from '../machine.ts'
import type { Settings } from '../options.ts'
import { verdictOn } from '../state/comparison.ts'
import type { Entry } from '../state/entries.ts'
import { Interpreter, type Result } from '../state/interpreter.ts'
import { failureOf } from '../state/outcome.ts'
import { Alarms } from './alarms.ts'
import { Notifier } from './notifier.ts'

const CHUNK_BYTES = 256 << 10
const MIB = 1 << 20
/** The pause after a state could not be encoded, in election timeouts. */
const RETRY_TIMEOUTS = 10

/** The state machine of the node: the replicated state, and what only this replica knows of it. */
export class LocalState implements StateMachine<Result> {
  readonly durableIndex = 0
  readonly interpreter: Interpreter
  readonly alarms: Alarms = new Alarms()
  readonly changes: Notifier = new Notifier()
  /** The encoded size at the last check or snapshot. */
  stateBytes = 0
  /** This replica's digest for the last check that it applied. */
  own: { readonly check: LogIndex; readonly digest: string } | null = null
  /** Local time from which on the replicated clock has counted nothing. */
  tickedAtMs: number
  readonly #settings: Settings
  #snapshot: Uint8Array | null = null
  #retryAtMs = -Infinity

  constructor(versions: Versions, settings: Settings) {
    this.#settings = settings
    this.tickedAtMs = settings.environment.now()
    this.interpreter = new Interpreter(versions, (type, message) => {
      if (type === 'migration-failed') this.alarms.raise(type, message)
      else settings.log({ level: 'error', type, message })
    })
  }

  apply(commands: readonly Command[]): readonly Result[] {
    const results = commands.map(({ data, index }) => {
      const entry = decode(data) as Entry
      const result = this.interpreter.apply(entry, index)
      if (result === true) this.#tookEffect(entry, index)
      return result
    })
    this.changes.notify()
    return results
  }

  /** Encodes the state. If a command has stored an invalid value, the log grows until one removes it. */
  canSnapshot(): boolean {
    if (this.#settings.environment.now() < this.#retryAtMs) return false
    this.#snapshot = this.#tryEncoding(() => this.interpreter.snapshot())
    if (this.#snapshot !== null) this.#measured(this.#snapshot.length)
    return this.#snapshot !== null
  }

  snapshot(): AsyncIterable<Uint8Array> {
    const snapshot = this.#snapshot
    assert(snapshot !== null, 'canSnapshot precedes snapshot')
    this.#snapshot = null
    return chunksOf(snapshot)
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const parts: Uint8Array[] = []
    for await (const chunk of chunks) parts.push(chunk)
    const snapshot = Buffer.concat(parts)
    this.interpreter.restore(snapshot)
    this.tickedAtMs = this.#settings.environment.now()
    this.own = null
    this.#measured(snapshot.length)
    this.changes.notify()
  }

  #tookEffect(entry: Entry, index: LogIndex): void {
    if (entry.type === 'tick') this.tickedAtMs = this.#settings.environment.now()
    else if (entry.type === 'check') this.#check(index)
    else if (entry.type === 'report') this.#compare()
    else if (entry.type === 'upgrade') {
      this.alarms.clear('migration-failed')
      this.#settings.log({
        level: 'info',
        type: 'upgraded',
        message: `version ${entry.version} is running`,
      })
    }
  }

  /** Outcomes are left out: the text of an error may differ between versions of Node. */
  #check(check: LogIndex): void {
    const { version, state, timers, keys } = this.interpreter.replicated
    const encoded = this.#tryEncoding(() => encode({ version, state, timers }, 'replica'))
    this.own = encoded === null ? null : { check, digest: digestOf(encoded) }
    if (encoded !== null) this.#measured(encoded.length + keys.bytes)
  }

  /** Also runs during a replay, where it reveals code that has changed under the same version. */
  #compare(): void {
    if (this.own === null) return
    const verdict = verdictOn(this.own.digest, this.interpreter.replicated.comparison)
    if (verdict === 'open') return
    if (verdict === 'confirmed') return this.alarms.clear('diverged')
    const others = verdict === 'outvoted' ? 'the one that a majority has logged' : 'that of a voter'
    const message =
      `the state at entry ${this.own.check} differs from ${others}: a command is not ` +
      'deterministic, or has changed without a new version'
    if (verdict === 'disputed' || this.#settings.onDivergence === 'alarm')
      return this.alarms.raise('diverged', message)
    throw new ReplicaError(
      'DIVERGED',
      `${message}. Restore the code, delete this replica's data if a majority is running, or ` +
        "accept its state with onDivergence: 'alarm'",
    )
  }

  #tryEncoding(encoding: () => Uint8Array): Uint8Array | null {
    const { environment, electionMs } = this.#settings
    try {
      const encoded = encoding()
      this.alarms.clear('state-invalid')
      return encoded
    } catch (error) {
      this.#retryAtMs = environment.now() + RETRY_TIMEOUTS * electionMs
      this.alarms.raise(
        'state-invalid',
        `snapshots are suspended and the log grows, since ${failureOf(error).message}`,
      )
      return null
    }
  }

  #measured(bytes: number): void {
    this.stateBytes = bytes
    if (bytes < this.#settings.warnStateBytes) return this.alarms.clear('state-large')
    this.alarms.raise(
      'state-large',
      `the state and its idempotency keys have reached ${Math.floor(bytes / MIB)} MiB: ` +
        'encoding them blocks the event loop, and above 8 MiB that may cause elections',
    )
  }
}

async function* chunksOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) yield bytes.subarray(at, at + CHUNK_BYTES)
}
