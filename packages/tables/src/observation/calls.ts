/** Metrics and tracing for transactions and reads. */
import { tracingChannel } from 'node:diagnostics_channel'
import { LockLostError } from '@coracle/coordination'
import { ClientError } from '@coracle/etcd-client'
import type { Family, Labels, Sample } from '@coracle/etcd-protocol/internal'
import { TablesError, type TablesErrorCode } from '../base/errors.ts'
import type { Attempt, AttemptCallback } from '../commit/attempt.ts'
import type { Store } from '../commit/store.ts'
import type { Kind } from '../tables/context.ts'
import { type Run, runOutermost } from '../tables/nesting.ts'
import { Durations, toSamples } from './exposition.ts'

/**
 * Describes a transaction or query to subscribers of the `coracle.tables` tracing channel (see
 * `node:diagnostics_channel`). The same object is passed to every event of a call, and all its
 * fields are set when `asyncEnd` fires. The `start` event fires in the caller's async context.
 * Nested calls are not traced.
 */
export interface TracedCall {
  readonly call: 'transaction' | 'read'
  /** The database's key prefix. */
  readonly database: string
  /** The tables accessed by the last attempt. */
  readonly tables: ReadonlySet<string>
  /** Number of retries caused by conflicts with other transactions. */
  readonly conflicts: number
  /** The outcome label used in `coracle_tables_calls_total`. Undefined until the call settles. */
  readonly outcome: CallOutcome | undefined
  /** The rejection reason, if the call failed. */
  readonly error?: unknown
}

/**
 * The outcome of a transaction or query. `threw` means that the callback threw. `refused` covers
 * all other database errors, such as a unique constraint violation.
 */
export type CallOutcome = 'ok' | 'threw' | 'refused' | 'busy' | 'timeout' | 'unknown' | 'aborted'

const BY_CODE: Partial<Record<TablesErrorCode, CallOutcome>> = {
  BUSY: 'busy',
  TIMEOUT: 'timeout',
  OUTCOME_UNKNOWN: 'unknown',
}

type Trace = { -readonly [Field in keyof TracedCall]: TracedCall[Field] }

const NO_TABLES: ReadonlySet<string> = /* @__PURE__ */ new Set()
const channel = /* @__PURE__ */ tracingChannel<unknown, Trace>('coracle.tables')

/** Collects metrics for either transactions or reads. */
export class CallMeter {
  readonly #store: Store
  readonly #kind: Kind
  readonly #name: TracedCall['call']
  readonly #ended = { ok: 0, threw: 0, refused: 0, busy: 0, timeout: 0, unknown: 0, aborted: 0 }
  readonly #durations = new Durations()
  #pending = 0
  #conflicts = 0

  constructor(store: Store, kind: Kind) {
    this.#store = store
    this.#kind = kind
    this.#name = kind === 'query' ? 'read' : kind
  }

  /** Runs and instruments a top-level call. `schedule` may throw synchronously. */
  follow(
    run: Run,
    signal: AbortSignal | undefined,
    schedule: (body: AttemptCallback) => Promise<unknown>,
  ): Promise<unknown> {
    const database = this.#store.prefix
    const trace = {
      call: this.#name,
      database,
      tables: NO_TABLES,
      conflicts: 0,
      outcome: undefined,
    }
    if (!channel.hasSubscribers) return this.#measure(trace, run, signal, schedule)
    // Convert synchronous exceptions to rejections, so that `asyncEnd` always fires.
    const measure = async (): Promise<unknown> => await this.#measure(trace, run, signal, schedule)
    return Promise.resolve(channel.tracePromise(measure, trace))
  }

  /** Builds the metric families for the given collectors. */
  static describe(meters: readonly CallMeter[]): Family[] {
    const each = (read: (meter: CallMeter, labels: Labels) => Sample | Sample[]): Sample[] =>
      meters.flatMap((meter) => read(meter, { call: meter.#name }))
    return [
      {
        name: 'calls_total',
        type: 'counter',
        help: 'Completed transactions and reads.',
        samples: each((meter, labels) => toSamples(labels, 'outcome', meter.#ended)),
      },
      {
        name: 'call_duration_seconds',
        type: 'histogram',
        help: 'Call latency, including queueing and retries.',
        samples: each((meter, labels) => meter.#durations.toSamples(labels)),
      },
      {
        name: 'calls_pending',
        type: 'gauge',
        help: 'Calls in flight.',
        samples: each((meter, labels) => ({ labels, value: meter.#pending })),
      },
      {
        name: 'conflicts_total',
        type: 'counter',
        help: 'Transaction retries caused by conflicts.',
        samples: [{ labels: {}, value: meters.reduce((sum, meter) => sum + meter.#conflicts, 0) }],
      },
    ]
  }

  #measure(
    trace: Trace,
    run: Run,
    signal: AbortSignal | undefined,
    schedule: (body: AttemptCallback) => Promise<unknown>,
  ): Promise<unknown> {
    const { clock } = this.#store
    const began = clock.now()
    const end = (outcome: CallOutcome): void => {
      trace.outcome = outcome
      this.#pending--
      this.#ended[outcome]++
      this.#durations.add(clock.now() - began)
    }
    const fail = (error: unknown): void => end(classify(error, signal))
    this.#pending++
    try {
      const call = schedule(this.#toBody(trace, run))
      call.then(() => end('ok'), fail)
      return call
    } catch (error) {
      fail(error)
      throw error
    }
  }

  #toBody(trace: Trace, run: Run): AttemptCallback {
    let previous: Attempt | undefined
    const noteTables: Run = (context) => {
      trace.tables = context.shared.tables
      return run(context)
    }
    return (attempt) => {
      // Count the retry as a conflict, unless it was caused by an outage or an index build.
      if (previous?.isInvalidated === false) {
        trace.conflicts++
        this.#conflicts++
      }
      previous = attempt
      return runOutermost(attempt, this.#kind, noteTables)
    }
  }
}

function classify(error: unknown, signal: AbortSignal | undefined): CallOutcome {
  if (signal?.aborted && error === signal.reason) return 'aborted'
  if (error instanceof TablesError) return BY_CODE[error.code] ?? 'refused'
  return error instanceof ClientError || error instanceof LockLostError ? 'refused' : 'threw'
}
