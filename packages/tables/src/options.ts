/** Database and per-call options. */
import type { Condition } from '@coracle/etcd-client'
import { checkInteger, checkLimit, checkName, checkOptions, checkType } from './base/checks.ts'
import { LEAST_SIZES } from './commit/limits.ts'
import type { Settings } from './commit/store.ts'
import type { QueueDefinition } from './queues/definition.ts'
import type { TableDefinition } from './tables/definition.ts'
import type { NestingOptions } from './tables/parent.ts'

/**
 * Table and queue definitions by name. Names must start with a letter and contain only letters,
 * digits, `_` and `-`.
 */
export type Definitions = Readonly<Record<string, TableDefinition | QueueDefinition>>

export interface DatabaseOptions<Tables extends Definitions = Definitions> {
  /**
   * The key prefix for the database, which must end with `/`. Do not store anything else under it,
   * including another database.
   */
  readonly prefix: string
  readonly tables: Tables
  /**
   * Throws a TypeError for ambiguous calls that could lose data, such as an undefined `each` bound,
   * or a nested call without `within` or `nested: false`. Recommended. Defaults to false, in which
   * case these calls run and `onError` receives a warning.
   */
  readonly strict?: boolean
  /**
   * Timeout for a transaction or read, including retries, in milliseconds or Infinity. An in-flight
   * commit gets one extra second. Under overload, transactions that would time out are rejected
   * immediately with `BUSY`. Default 30,000.
   */
  readonly timeoutMs?: number
  /** Minimum retention time for idempotency keys, in seconds. Default 86,400 (one day). */
  readonly idempotencyTtl?: number
  /**
   * Commit size limits, which must be at least 16 operations and 16 KiB. On Coracle, the default is
   * the lowest limit of any member. etcd does not report its limits, so the default there is 128
   * operations and 1.5 MiB.
   */
  readonly limits?: { readonly maxTxnOps?: number; readonly maxRequestBytes?: number }
  /**
   * Called for background errors, such as an outage, a failed job handler or a failed index
   * backfill. Must not throw. Default: `process.emitWarning`.
   */
  readonly onError?: (error: Error) => void
}

export interface ReadOptions extends NestingOptions {
  /**
   * Cancels the call and rejects with the abort reason. An in-flight commit may still be applied.
   */
  readonly signal?: AbortSignal | undefined
  /** Timeout in milliseconds, or Infinity. Defaults to the database's `timeoutMs`. */
  readonly timeoutMs?: number | undefined
}

export interface QueryOptions extends ReadOptions {
  /**
   * The read consistency level. `linearizable`, the default, observes every commit acknowledged
   * before the read began. `local` reads a consistent snapshot from one member and needs no quorum.
   * It observes this instance's commits, but may miss other processes' commits while the member is
   * partitioned.
   */
  readonly consistency?: 'linearizable' | 'local' | undefined
}

export interface TransactionOptions extends ReadOptions {
  /**
   * Fences the transaction with the `held` condition of a `@coracle/coordination` lock or election
   * in the same cluster and namespace. If the lock is no longer held, the transaction writes
   * nothing and rejects with a `LockLostError`.
   */
  readonly held?: Condition | undefined
  /**
   * If any process already committed a transaction with this key, returns the stored result without
   * running the callback. The result must be JSON-serialisable or undefined. Errors are not stored.
   */
  readonly idempotencyKey?: string | undefined
}

/** Limits on how long `close` waits. */
export interface CloseOptions {
  /**
   * Maximum wait in milliseconds. After the timeout, pending calls reject and running jobs are
   * released to other workers. Default: no limit.
   */
  readonly timeoutMs?: number | undefined
  /** Aborting this signal has the same effect as reaching `timeoutMs`. */
  readonly signal?: AbortSignal | undefined
}

/** Must stay below etcd's maximum lease TTL of 9,000,000,000 s. */
const MAX_IDEMPOTENCY_TTL = 1_000_000_000

/**
 * Validates the options and applies defaults. Throws a TypeError or RangeError for an invalid
 * option.
 */
export function resolveOptions(options: DatabaseOptions): Settings {
  checkOptions('options', options, [
    'prefix',
    'tables',
    'strict',
    'timeoutMs',
    'idempotencyTtl',
    'limits',
    'onError',
  ])
  const { prefix, tables, timeoutMs = 30_000, idempotencyTtl = 86_400, limits = {} } = options
  const { strict = false, onError = (error) => process.emitWarning(error) } = options
  checkType('prefix', prefix, 'string')
  if (!prefix.endsWith('/')) throw new RangeError(`prefix must end with "/", but got "${prefix}"`)
  checkDefinitions(tables)
  checkType('strict', strict, 'boolean')
  checkLimit('timeoutMs', timeoutMs, 1)
  checkInteger('idempotencyTtl', idempotencyTtl, 1)
  if (idempotencyTtl > MAX_IDEMPOTENCY_TTL)
    throw new RangeError(
      `idempotencyTtl must be at most ${MAX_IDEMPOTENCY_TTL} seconds, not ${idempotencyTtl}`,
    )
  checkOptions('limits', limits, ['maxTxnOps', 'maxRequestBytes'])
  for (const name of ['maxTxnOps', 'maxRequestBytes'] as const)
    if (limits[name] !== undefined) checkInteger(`limits.${name}`, limits[name], LEAST_SIZES[name])
  checkType('onError', onError, 'function')
  return { prefix, strict, timeoutMs, idempotencyTtl, limits: { ...limits }, onError }
}

function checkDefinitions(tables: Definitions): void {
  checkOptions('tables', tables)
  for (const [name, definition] of Object.entries(tables)) {
    checkName('a table or queue', name)
    if (definition?.kind !== 'table' && definition?.kind !== 'queue')
      throw new TypeError(`tables.${name} must be created with table() or queue()`)
  }
}
