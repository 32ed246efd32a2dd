/**
 * KV request statistics: throughput, latency, load by client and prefix, and the slowest requests.
 */
import type * as wire from '@coracle/etcd-protocol/wire'
import type { Environment } from '@coracle/raft-core'
import type { Call } from '../call/call.ts'
import type { Rpc } from '../context/method.ts'
import { CONSOLE_REMOTE } from '../logs/call-record.ts'
import { EtcdError } from '../../protocol/errors.ts'
import { type RequestInfo, REQUEST_INFO } from './request-info.ts'
import { Latencies } from './latencies.ts'
import { LoadTable, toCountedPrefix } from './load-table.ts'

const INTERVAL_MS = 5_000
const INTERVALS_PER_MINUTE = 60_000 / INTERVAL_MS
const MAX_INTERVALS = 60 * INTERVALS_PER_MINUTE
const MAX_MINUTES = 5
const MAX_SLOW_REQUESTS = 10
const MAX_KEY_BYTES = 200

/**
 * Controls how sampling slows down under load. In each interval, the first 100 requests are all
 * sampled, the next 100 with probability 1/2, the next 100 with probability 1/3, and so on.
 */
const SAMPLE_STEP = 100
/** Writes above this size are always sampled, because they can dominate the byte totals. */
const ALWAYS_SAMPLED_BYTES = 16_384

type UnaryRpc = Extract<Rpc, { kind: 'unary' }>

interface Observed {
  readonly method: string
  readonly info: RequestInfo
  readonly call: Call
  /**
   * How many requests this sample represents. `loadWeight` applies to request and byte counts, and
   * `timeWeight` applies to latencies and failures.
   */
  readonly loadWeight: number
  readonly timeWeight: number
}

interface Slow {
  readonly client: string
  readonly method: string
  readonly key: string
  readonly ms: number
  readonly endedAt: number
}

interface Minute {
  readonly startedAt: number
  readonly loads: LoadTable
  /** Sorted by descending duration. */
  slow: readonly Slow[]
}

export class Activity implements Disposable {
  readonly #environment: Environment
  readonly #formatClient: (call: Call) => string
  readonly #stop: () => void
  readonly #reads = new Latencies()
  readonly #writes = new Latencies()
  /** Both lists are ordered newest first. */
  readonly #intervals: wire.ActivityInterval[] = []
  readonly #minutes: [Minute, ...Minute[]]
  #failures = 0
  #ticks = 0

  constructor(environment: Environment, formatClient: (call: Call) => string) {
    this.#environment = environment
    this.#formatClient = formatClient
    this.#minutes = [this.#newMinute()]
    this.#stop = environment.every(INTERVAL_MS, () => this.#endInterval())
  }

  /** Wraps a method to record its calls, excluding calls from the local console. */
  record(rpc: Rpc): Rpc {
    const { method } = rpc.schema
    const toRequestInfo = REQUEST_INFO[method]
    if (rpc.kind !== 'unary' || toRequestInfo === undefined) return rpc
    const recorded = (request: object, call: Call): object | Promise<object> => {
      if (isOfOwnConsole(call) || request instanceof EtcdError) return rpc.call(request, call)
      const info = toRequestInfo(request as never)
      const loadWeight = this.#count(info)
      // Time only a sample of the puts, because concurrent puts tend to have the same latency and
      // outcome. Requests of all other types are always timed, so that a single slow one is not
      // missed.
      const timeWeight = method === 'Put' ? loadWeight : 1
      return timeWeight === 0
        ? rpc.call(request, call)
        : this.#timed(rpc, request, { method, info, call, loadWeight, timeWeight })
    }
    return { ...rpc, call: recorded }
  }

  report(): Omit<wire.ActivityResponse, 'lagging_watchers'> {
    const now = this.#environment.now()
    const loads = new LoadTable()
    for (const minute of this.#minutes) for (const row of minute.loads.rows) loads.add(row)
    return {
      interval_ms: INTERVAL_MS,
      intervals: [...this.#intervals],
      window_ms: Math.ceil(now - Math.min(...this.#minutes.map(({ startedAt }) => startedAt))),
      loads: loads.rows.map(({ prefix, writtenBytes, ...row }) => ({
        ...row,
        prefix: Buffer.from(prefix, 'latin1'),
        written_bytes: writtenBytes,
      })),
      slow_requests: slowest(this.#minutes.flatMap(({ slow }) => slow)).map(
        ({ key, ms, endedAt, ...request }) => ({
          ...request,
          key: Buffer.from(key, 'latin1'),
          micros: Math.round(1_000 * ms),
          age_ms: Math.round(now - endedAt),
        }),
      ),
    }
  }

  [Symbol.dispose](): void {
    this.#stop()
  }

  /** Counts the request and returns its sample weight, or 0 if it is not sampled. */
  #count({ isWrite, writtenBytes }: RequestInfo): number {
    this.#chooseLatencies(isWrite).count += 1
    const requests = this.#reads.count + this.#writes.count
    const weight = writtenBytes > ALWAYS_SAMPLED_BYTES ? 1 : Math.ceil(requests / SAMPLE_STEP)
    return this.#environment.random() * weight < 1 ? weight : 0
  }

  #timed(rpc: UnaryRpc, request: object, observed: Observed): object | Promise<object> {
    const startedAt = this.#environment.now()
    const end = (): void => this.#add(observed, startedAt)
    const fail = (): void => {
      this.#failures += observed.timeWeight
      end()
    }
    try {
      const answer = rpc.call(request, observed.call)
      if (answer instanceof Promise) answer.then(end, fail)
      else end()
      return answer
    } catch (error) {
      fail()
      throw error
    }
  }

  /**
   * Records a completed call. This must happen after the call, because the user is not known until
   * authentication has run.
   */
  #add({ method, info, call, loadWeight, timeWeight }: Observed, startedAt: number): void {
    const { key, isWrite, writtenBytes } = info
    const endedAt = this.#environment.now()
    const ms = endedAt - startedAt
    const minute = this.#minutes[0]
    this.#chooseLatencies(isWrite).add(ms, timeWeight)
    if (ms > (minute.slow[MAX_SLOW_REQUESTS - 1]?.ms ?? -1))
      minute.slow = slowest([
        ...minute.slow,
        { client: this.#formatClient(call), method, key: copyKeyStart(key), ms, endedAt },
      ])
    if (loadWeight === 0) return
    minute.loads.add({
      client: this.#formatClient(call),
      prefix: toCountedPrefix(copyKeyStart(key)),
      reads: isWrite ? 0 : loadWeight,
      writes: isWrite ? loadWeight : 0,
      writtenBytes: loadWeight * writtenBytes,
    })
  }

  #chooseLatencies(isWrite: boolean): Latencies {
    return isWrite ? this.#writes : this.#reads
  }

  #endInterval(): void {
    this.#intervals.unshift({
      reads: this.#reads.take(),
      writes: this.#writes.take(),
      failures: this.#failures,
    })
    this.#intervals.splice(MAX_INTERVALS)
    this.#failures = 0
    this.#ticks += 1
    if (this.#ticks % INTERVALS_PER_MINUTE === 0) this.#minutes.unshift(this.#newMinute())
    this.#minutes.splice(MAX_MINUTES)
  }

  #newMinute(): Minute {
    return { startedAt: this.#environment.now(), loads: new LoadTable(), slow: [] }
  }
}

/**
 * Whether the call comes from this member's web console. Only in-process calls qualify, so that
 * remote clients cannot pose as the console to hide their load.
 */
function isOfOwnConsole(call: Call): boolean {
  return call.peer === undefined && call.metadata(CONSOLE_REMOTE) !== undefined
}

function slowest(requests: Slow[]): readonly Slow[] {
  return requests.sort((a, b) => b.ms - a.ms).slice(0, MAX_SLOW_REQUESTS)
}

/**
 * Copies the first bytes of a key into a string. Keeping the original slice would keep the entire
 * request in memory.
 */
function copyKeyStart(key: Uint8Array): string {
  return Buffer.from(key.buffer, key.byteOffset, key.length).toString('latin1', 0, MAX_KEY_BYTES)
}
