/** Logs slow requests and slow store operations with a timing breakdown. */
import type { KvWork } from '@coracle/kv-state-machine'
import type { Registry } from 'prom-client'
import type { Cancellable } from '../call/call.ts'
import type { ServiceContext } from '../context/context.ts'
import { counter } from '../metrics/collect.ts'
import { LongSpans } from '../metrics/long-spans.ts'
import type { SlowRequestLog } from '../options/request-logs.ts'
import { BoundedWarnings } from './bounded-warnings.ts'
import { type EndedCall, FEW_ITEMS, toRecord } from './call-record.ts'
import type { Redaction } from './redaction.ts'

const REQUEST_MS = 300
const APPLY_MS = 100
/** Interval of the timer that measures event-loop stalls. */
const STALL_CHECK_INTERVAL_MS = 100
/**
 * A wait for Raft is recorded only if it exceeds this fraction of the slow request threshold. Fast
 * requests therefore pay no tracking cost.
 */
const TRACKING_THRESHOLD_RATIO = 1 / 20

/**
 * Methods that are never logged as slow. Lock and Campaign wait for other clients, and the other
 * methods may wait for an unreachable member.
 */
const WAITING = new Set(['Lock', 'Campaign', 'Report', 'Activity', 'Limits'])

export function canBeSlow(method: string): boolean {
  return !WAITING.has(method)
}

export class SlowRequests implements Disposable {
  readonly requestMs: number
  readonly #applyMs: number
  readonly #context: ServiceContext
  readonly #redaction: Redaction
  readonly #requests: BoundedWarnings
  readonly #applies: BoundedWarnings
  /** Time that each call spent waiting for the cluster. */
  readonly #waitedMs = new WeakMap<Cancellable, number>()
  readonly #beats = new LongSpans()
  readonly #stop: () => void
  #count = 0

  constructor(
    log: SlowRequestLog,
    context: ServiceContext,
    registry: Registry,
    redaction: Redaction,
  ) {
    const { environment } = context.options
    this.requestMs = log.requestMs ?? REQUEST_MS
    this.#applyMs = log.applyMs ?? APPLY_MS
    this.#context = context
    this.#redaction = redaction
    this.#requests = new BoundedWarnings(log, 'request took too long')
    this.#applies = new BoundedWarnings(log, 'apply request took too long')
    const slow = { name: 'coracle_slow_requests_total', help: 'Calls that took too long.' }
    counter(registry, slow, () => this.#count)
    context.followWaits((call, ms) => this.#noteWait(call, ms))
    this.#beats.begin(environment.now())
    this.#stop = environment.every(STALL_CHECK_INTERVAL_MS, () => this.#beat(environment.now()))
  }

  /** Scans a request for key prefixes that must be redacted. Call it before the request runs. */
  noteRequest(request: object): void {
    this.#redaction.noteRequest(request)
  }

  /** Logs a call that exceeded `requestMs`. */
  warnOfCall(ended: EndedCall, startedAt: number): void {
    const { options, leadership, proposals, reads } = this.#context
    const now = options.environment.now()
    this.#count += 1
    this.#requests.add(now, now - startedAt, () => ({
      ...toRecord(
        ended,
        { maxItems: FEW_ITEMS, toKeyText: this.#redaction.forSlowLog },
        this.#context,
      ),
      ms: this.#accountFor(ended.call, startedAt, now),
      elections: leadership.recentChanges.filter(({ at }) => at > startedAt).length,
      pending: proposals.pending + reads.pending,
    }))
  }

  /** Logs a store operation if it exceeded `applyMs`. */
  noteWork(work: KvWork, ms: number): void {
    if (ms <= this.#applyMs) return
    this.#applies.add(this.#context.options.environment.now(), ms, () => ({
      command: work.type,
      key:
        'request' in work && 'key' in work.request
          ? this.#redaction.forSlowLog(work.request.key)
          : undefined,
      ms: { total: Math.round(ms) },
    }))
  }

  [Symbol.dispose](): void {
    this.#stop()
    this.#requests.advanceTo(Infinity)
    this.#applies.advanceTo(Infinity)
  }

  #noteWait(call: Cancellable, ms: number): void {
    if (ms > TRACKING_THRESHOLD_RATIO * this.requestMs)
      this.#waitedMs.set(call, ms + (this.#waitedMs.get(call) ?? 0))
  }

  #beat(now: number): void {
    this.#beats.end(now)
    this.#beats.begin(now)
    this.#requests.advanceTo(now)
    this.#applies.advanceTo(now)
  }

  /**
   * Breaks down the duration of a slow request. `cluster` is the time spent waiting for Raft, and
   * `local` is the rest. As hints at the cause, `disk` is the longest log write and `stall` is the
   * longest event-loop stall during the request.
   */
  #accountFor(call: Cancellable, startedAt: number, now: number): Record<string, unknown> {
    const total = Math.round(now - startedAt)
    const cluster = Math.min(total, Math.round(this.#waitedMs.get(call) ?? 0))
    const diskMs = this.#context.options.metrics?.findLongestAppendMs?.(startedAt)
    return {
      total,
      cluster,
      local: total - cluster,
      disk: diskMs && Math.round(diskMs),
      stall: Math.max(
        0,
        Math.round(this.#beats.findLongestMs(startedAt, now) - STALL_CHECK_INTERVAL_MS),
      ),
    }
  }
}
