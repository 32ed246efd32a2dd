/** How a queue is declared, and what transactions and workers can do with it. */
import { checkOptions } from '../base/checks.ts'
import { checkSchema, type Schema } from '../tables/schema.ts'

/** What {@link queue} returns. */
export interface QueueDefinition<Payload = unknown, Input = Payload> {
  readonly kind: 'queue'
  readonly schema: Schema<Input, Payload> | undefined
}

/** A job that is not finished. */
export interface Job<Payload = unknown> {
  readonly id: string
  readonly payload: Payload
  /** How often a handler has been started for it. */
  readonly attempts: number
  /** The message of the latest failure. */
  readonly error?: string
}

/** A queue in a query. */
export interface ReadonlyQueue<Payload = unknown> {
  /** The jobs that wait or run, in the order in which they are due. Default: all. */
  list(options?: { readonly limit?: number }): Promise<Job<Payload>[]>
  /**
   * The jobs that have used up their attempts, by id. They stay until they are retried or discarded. One
   * with 0 attempts could not be read by a worker, and its payload is the text that was stored.
   */
  listDead(options?: { readonly limit?: number; readonly after?: string }): Promise<Job<Payload>[]>
}

/** A queue in a transaction. */
export interface Queue<Payload = unknown, Input = Payload> extends ReadonlyQueue<Payload> {
  /**
   * Adds a job when the transaction commits, and returns its id. It is due `delayMs` from now, by the
   * clock of this process. Throws as the `put` of a table does.
   */
  add(payload: Input, options?: { readonly delayMs?: number }): string
  /** Makes a dead job due now, with its id and all its attempts. False if no dead job has the id. */
  retry(id: string): Promise<boolean>
  /** Deletes a dead job. False if no dead job has the id. */
  discard(id: string): Promise<boolean>
}

/** What a query can do with a queue. */
export type QueueInQuery<Payload> = ReadonlyQueue<Payload>

/** What a transaction can do with a queue. */
export type QueueInTransaction<Payload, Input> = QueueInQuery<Payload> & Queue<Payload, Input>

/** What a handler is told besides the payload. */
export interface Delivery<Tables> {
  /** The same in every attempt. Pass it to the other system, so that it can drop repetitions. */
  readonly id: string
  /** 1 for the first. */
  readonly attempt: number
  /** Aborts when the worker stops, or has lost its claim, so that another may get the job. */
  readonly signal: AbortSignal
  /**
   * Runs a transaction that also finishes the job, so its writes happen once however often the job is
   * delivered. Rejects with `JOB_LOST` if the job is finished, or another worker has taken it.
   */
  readonly finish: <Result>(
    body: (tables: Tables) => Result | PromiseLike<Result>,
  ) => Promise<Result>
}

export interface WorkOptions {
  /** How many handlers run at a time in this worker. Default 1. */
  readonly concurrency?: number
  /** After this many attempts, a job is dead. One whose worker died or lost its claim counts too. Default 10. */
  readonly maxAttempts?: number
  /** The pause after the first failure, in milliseconds. It doubles each time, up to an hour. Default 1,000. */
  readonly backoffMs?: number
  /** For how many seconds a worker that is dead or cut off keeps its jobs. Default 10. */
  readonly ttl?: number
  /** Stops the worker, and aborts the signals of its handlers. */
  readonly signal?: AbortSignal | undefined
}

/**
 * Declares a queue of jobs. `schema` checks each payload that is added, and its output is stored.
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
