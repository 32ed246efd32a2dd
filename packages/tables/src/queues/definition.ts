/** Queue definitions and the public queue API. */
import { checkOptions } from '../base/checks.ts'
import type { Key } from '../format/keys.ts'
import type { PageOptions } from '../tables/definition.ts'
import type { NestingOptions } from '../tables/parent.ts'
import { checkSchema, type Schema } from '../tables/schema.ts'

/** A queue definition, created by {@link queue}. */
export interface QueueDefinition<Payload = unknown, Input = Payload> {
  readonly kind: 'queue'
  readonly schema: Schema<Input, Payload> | undefined
}

/** A waiting, running or dead-lettered job. */
export interface Job<Payload = unknown> {
  readonly id: string
  readonly payload: Payload
  /** Number of attempts started so far. */
  readonly attempts: number
  /** The error message from the most recent failure. */
  readonly error?: string
  /**
   * The messages of the error's `cause` chain, if any. For example, if `error` is `fetch failed`,
   * this field contains the underlying network error.
   */
  readonly cause?: string
  /** Time of the most recent failure, in milliseconds since the Unix epoch. */
  readonly failedAt?: number
  /**
   * The scheduled run time, in milliseconds since the Unix epoch. Absent for dead-lettered jobs.
   */
  readonly dueAt?: number
  /** The deduplication key passed to `add`. */
  readonly key?: Key
  /** The group passed to `add`. */
  readonly group?: string
}

/** Queue operations available in a query. */
export interface QueueInQuery<Payload> {
  /**
   * Lists waiting and running jobs. Jobs that belong to a group come first, sorted by group and due
   * time. The other jobs follow, sorted by due time. There is no limit by default.
   */
  list(options?: { readonly limit?: number }): Promise<Job<Payload>[]>
  /**
   * Lists the dead-letter queue in id order. Jobs that exhaust their attempts stay there until
   * retried or discarded. Malformed entries appear with 0 attempts and the raw stored value as
   * their payload.
   */
  listDead(options?: { readonly limit?: number; readonly after?: string }): Promise<Job<Payload>[]>
  /** Counts waiting and running jobs. With `group`, counts only that group's waiting jobs. */
  count(options?: { readonly group?: string | undefined }): Promise<number>
  /** Counts the jobs in the dead-letter queue. */
  countDead(): Promise<number>
  /** Paginated version of `list`. With `group`, returns only that group's waiting jobs. */
  page(
    options?: JobPageOptions & { readonly group?: string | undefined },
  ): Promise<JobPage<Payload>>
  /** Paginated version of `listDead`. */
  pageDead(options?: JobPageOptions): Promise<JobPage<Payload>>
}

export type JobPageOptions = Pick<PageOptions<never>, 'cursor' | 'limit' | 'reverse'>

export interface JobPage<Payload = unknown> {
  readonly rows: Job<Payload>[]
  /** URL-safe cursor for the next page, or undefined on the last page. */
  readonly next: string | undefined
}

export interface AddOptions {
  /** Delay before the job becomes due, in milliseconds, measured on the local clock. Default 0. */
  readonly delayMs?: number | undefined
  /**
   * The job's group, such as a tenant id. Workers take jobs from the groups in round-robin order,
   * and run at most `concurrencyPerGroup` jobs per group.
   */
  readonly group?: string | undefined
}

/** Queue operations available in a transaction. */
export interface QueueInTransaction<Payload, Input> extends QueueInQuery<Payload> {
  /**
   * Adds a job with a deduplication key and resolves to its id. You must await the result.
   *
   * If a job with the same key is already waiting, no job is added. Instead, the existing job's
   * attempt count is reset and its id is returned. A running job does not count as a duplicate,
   * because it may not see this transaction's writes.
   */
  add(payload: Input, options: AddOptions & { readonly key: Key }): Promise<string>
  /**
   * Adds a job and returns its id. The job is enqueued when the transaction commits. Throws the
   * same errors as a table's `put`.
   */
  add(payload: Input, options?: AddOptions & { readonly key?: undefined }): string
  /**
   * Cancels waiting jobs. Pass a job returned by `list` or `page`, or pass `{ key }` to cancel all
   * jobs with that deduplication key. Returns false if no job was cancelled, or if a job with the
   * key is still running. Jobs are looked up by id and due time, so a job that was rescheduled
   * since you listed it is not found.
   */
  cancel(job: Pick<Job, 'id' | 'dueAt' | 'group'> | { readonly key: Key }): Promise<boolean>
  /**
   * Requeues a dead-lettered job immediately, keeping its id and resetting its attempt count.
   * Returns false if the job is not found.
   */
  retry(id: string): Promise<boolean>
  /** Deletes a dead-lettered job. Returns false if the job is not found. */
  discard(id: string): Promise<boolean>
}

/** The second argument of a job handler. */
export interface Delivery<Tables> {
  /**
   * The job id, which is stable across attempts. Use it as an idempotency key for external systems.
   */
  readonly id: string
  /** The attempt number, starting at 1. */
  readonly attempt: number
  /**
   * A signal that aborts when the attempt times out, the worker stops, or the worker's lease
   * expires. After the lease expires, another worker may run the job.
   *
   * If the handler has accessed the signal and returns after an abort, it may have stopped early,
   * so the job runs again unless `finish` has committed.
   */
  readonly signal: AbortSignal
  /**
   * Runs a transaction and completes the job atomically, so the writes commit exactly once even if
   * the job is redelivered. Rejects with `JOB_LOST` if the job is already complete or another
   * worker claimed it.
   */
  readonly finish: <Result>(
    body: (tables: Tables) => Result | PromiseLike<Result>,
    options?: NestingOptions,
  ) => Promise<Result>
}

export interface WorkOptions {
  /** Maximum concurrent jobs in this worker. Default 1. */
  readonly concurrency?: number
  /**
   * Maximum concurrent jobs per group, across all processes. Use the same value for all of a
   * queue's workers. Default: no limit.
   */
  readonly concurrencyPerGroup?: number
  /**
   * Timeout per attempt, in milliseconds. On timeout the attempt fails, its signal aborts and
   * `finish` rejects. The concurrency slot is freed even if the handler keeps running. Default: no
   * limit.
   */
  readonly timeoutMs?: number
  /**
   * Maximum number of attempts before a job moves to the dead-letter queue. An attempt also counts
   * if the worker crashes or loses its lease, but not if it fails with `INDEX_NOT_READY`. Default 10.
   */
  readonly maxAttempts?: number
  /**
   * Initial retry delay in milliseconds. Doubles after each failure, up to one hour. Default 1,000.
   */
  readonly backoffMs?: number
  /**
   * Lease TTL in seconds. Jobs held by a crashed or partitioned worker are released after this
   * time. Default 10.
   */
  readonly ttl?: number
  /** Aborting this signal stops the worker and aborts each running handler's signal. */
  readonly signal?: AbortSignal | undefined
}

/**
 * Defines a job queue. If `schema` is given, each payload is validated and the schema's output is
 * stored.
 *
 * @example
 * queue({ schema: z.object({ to: z.email() }) })
 * queue<{ to: string }>()
 */
export function queue<Payload = unknown, Input = Payload>(
  options: { readonly schema?: Schema<Input, Payload> } = {},
): QueueDefinition<NoInfer<Payload>, NoInfer<Input>> {
  checkOptions('the options of a queue', options, ['schema'])
  checkSchema('schema', options.schema)
  return { kind: 'queue', schema: options.schema }
}
