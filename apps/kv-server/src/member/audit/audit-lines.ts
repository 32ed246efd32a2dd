/**
 * Writes the audit log as JSON lines without blocking requests. Records are buffered in a bounded
 * queue while the destination is full or slow. On overflow, records are dropped, and the number of
 * dropped records is logged.
 */
import { setTimeout } from 'node:timers/promises'
import type { AuditLog, CallRecord } from '@coracle/etcd-api'
import { explain } from '../../base/log/explain.ts'
import type { Log } from '../../base/log/log.ts'
import { OperatorError } from '../../base/operator-error.ts'
import type { ServerConfig } from '../config/config.ts'
import { type Destination, openDestination } from './destination.ts'

/** The queue limit, enough for about 80,000 put records. */
const MAX_PENDING_BYTES = 16 << 20
/** Batching delay after each write, which reduces system calls under load. */
const BATCH_DELAY_MS = 100
/**
 * The chunk size for encoding queued lines into Buffers. Buffers are stored off-heap, which reduces
 * garbage collection work.
 */
const CHUNK_LENGTH = 8 << 10
/**
 * The cap for exponential backoff. Retries start fast, because a full pipe usually drains quickly.
 */
const MAX_RETRY_MS = 1_000
/** The timeout for flushing on shutdown. */
const CLOSE_MS = 5_000
const NEWLINE = 0x0a
const QUEUE_FULL = new Error('the audit log queue is full')

export interface AuditLinesOptions {
  /** The name of this member. */
  readonly member: string
  readonly log: Pick<Log, 'error' | 'info'>
  /** The clock for timestamps and delays. Default: the system clock. */
  readonly clock?: { readonly timeOfDay: () => number; sleep(ms: number): Promise<void> }
}

const SYSTEM_CLOCK = { timeOfDay: Date.now, sleep: (ms: number) => setTimeout(ms) }

/**
 * Opens the audit log, or returns undefined if it is disabled. Rejects if the file is not writable.
 */
export async function openAuditLog(
  { auditLogPath, name }: Pick<ServerConfig, 'auditLogPath' | 'name'>,
  log: AuditLinesOptions['log'],
): Promise<AuditLines | undefined> {
  if (auditLogPath === null) return undefined
  try {
    return new AuditLines(await openDestination(auditLogPath), { member: name, log })
  } catch (error) {
    throw new OperatorError(`--audit-log-path: ${explain(error)}`)
  }
}

export class AuditLines implements AuditLog, AsyncDisposable {
  readonly #destination: Destination
  readonly #log: AuditLinesOptions['log']
  readonly #member: string
  readonly #clock: NonNullable<AuditLinesOptions['clock']>
  /** Queued lines that are already encoded. More recent lines are still in `#newest`. */
  readonly #chunks: Buffer[] = []
  #newest = ''
  #queuedLines = 0
  /** Total size of the queued chunks and the in-flight batch. */
  #encodedBytes = 0
  /** The number of records dropped since the last enqueued record. */
  #lost = 0
  /**
   * The number of unwritten records, including dropped records that have not yet been reported in
   * the audit log.
   */
  #unwritten = 0
  #writing: Promise<void> | null = null
  #isClosed = false
  /** The cached line prefix for the current millisecond. */
  #head = { time: Number.NaN, text: '' }

  constructor(destination: Destination, { member, log, clock = SYSTEM_CLOCK }: AuditLinesOptions) {
    this.#destination = destination
    this.#log = log
    this.#member = JSON.stringify(member)
    this.#clock = clock
  }

  get pendingBytes(): number {
    return this.#encodedBytes + this.#newest.length
  }

  /** Enqueues a record. Throws if the queue is full and the record is dropped. */
  write(record: CallRecord): void {
    this.#unwritten += 1
    if (this.#lost > 0 || this.pendingBytes >= MAX_PENDING_BYTES) {
      if (this.#lost === 0) this.#log.error({}, 'the audit log queue is full; dropping records')
      this.#lost += 1
      throw QUEUE_FULL
    }
    this.#enqueue(record)
    this.#writing ??= this.#writeAll()
  }

  /** Flushes the queue. On timeout, logs the number of lost records. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.race([this.#writing, this.#untilGivingUp()])
    this.#isClosed = true
    if (this.#unwritten > 0)
      this.#log.error({ lost: this.#unwritten }, 'shutting down with unwritten audit records')
    // Skip closing the file if the flush timed out, because `close` would wait for the hung write.
    else await this.#destination[Symbol.asyncDispose]()
  }

  async #untilGivingUp(): Promise<void> {
    for (let ms = 0; ms < CLOSE_MS && this.#writing !== null; ms += BATCH_DELAY_MS)
      await this.#clock.sleep(BATCH_DELAY_MS)
  }

  #enqueue(fields: object): void {
    const time = this.#clock.timeOfDay()
    if (time !== this.#head.time)
      this.#head = {
        time,
        text: `{"ts":"${new Date(time).toISOString()}","member":${this.#member},`,
      }
    this.#newest += `${this.#head.text}${JSON.stringify(fields).slice(1)}\n`
    this.#queuedLines += 1
    if (this.#newest.length >= CHUNK_LENGTH) this.#encodeNewest()
  }

  #encodeNewest(): void {
    const chunk = Buffer.from(this.#newest)
    this.#chunks.push(chunk)
    this.#encodedBytes += chunk.length
    this.#newest = ''
  }

  async #writeAll(): Promise<void> {
    while (this.#queuedLines > 0 || this.#lost > 0) {
      const records = this.#queuedLines + this.#lost
      if (this.#lost > 0) this.#enqueue({ lost: this.#lost })
      this.#encodeNewest()
      const batch = Buffer.concat(this.#chunks.splice(0))
      this.#queuedLines = 0
      this.#lost = 0
      if (!(await this.#writeBatch(batch))) return
      this.#encodedBytes -= batch.length
      this.#unwritten -= records
      await this.#clock.sleep(BATCH_DELAY_MS)
    }
    this.#writing = null
  }

  /**
   * Writes a batch, retrying on errors. Returns false if the audit log is closed before the write
   * succeeds.
   */
  async #writeBatch(batch: Buffer): Promise<boolean> {
    let written = 0
    let retryMs = 1
    let hasFailed = false
    while (written < batch.length) {
      if (this.#isClosed) return false
      try {
        // If the log was rotated in the middle of a line, write that entire line again to the new
        // file.
        if (await this.#destination.refresh())
          written = batch.subarray(0, written).lastIndexOf(NEWLINE) + 1
        written += await this.#destination.write(batch.subarray(written))
        retryMs = 1
      } catch (error) {
        const isBusy = (error as NodeJS.ErrnoException).code === 'EAGAIN'
        if (!isBusy && !hasFailed)
          this.#log.error(
            { error: explain(error) },
            'cannot write the audit log; buffering records',
          )
        hasFailed ||= !isBusy
        await this.#clock.sleep(retryMs)
        retryMs = Math.min(2 * retryMs, MAX_RETRY_MS)
      }
    }
    if (hasFailed) this.#log.info({}, 'audit log writes resumed')
    return true
  }
}
