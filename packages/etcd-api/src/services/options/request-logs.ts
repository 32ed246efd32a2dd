/** Options and record types for the audit log and the slow request log. */
import { checkMethods, checkOptional } from '@coracle/raft-core/checks'
import { checkWholeNumber } from './whole-number.ts'

/**
 * A log record describing a call's user, target and outcome. Never contains values, passwords or
 * tokens. In keys and names, backslashes are doubled, and non-printable or invalid UTF-8 bytes are
 * escaped as `\xNN`. Keys and names over 256 bytes are truncated and end with `\...`.
 */
export interface CallRecord {
  /** The method name, such as `Put` or `UserAdd`. */
  readonly method: string
  /** The authenticated user, if any. */
  readonly user?: string | undefined
  /** The common name of the caller's certificate. */
  readonly certificate?: string | undefined
  /** The caller's `host:port`, or `in-process`. */
  readonly remote: string
  readonly via?: 'console' | undefined
  /** The target of the call, such as `{ key }`. */
  readonly subject?: Readonly<Record<string, unknown>> | undefined
  /**
   * The result of the call.
   *
   * - `denied`: authentication or authorization failed.
   * - `failed`: the call failed for another reason and had no effect.
   * - `unknown`: the call failed, but may have been applied or may be applied later.
   */
  readonly outcome: 'ok' | 'denied' | 'failed' | 'unknown'
  /** The error message returned to the caller. Absent on success. */
  readonly error?: string | undefined
  /** The store revision reported in the response header. */
  readonly revision?: number | undefined
}

/**
 * Receives a record for each write, login, denied request, and user or membership change. Forwarded
 * calls are logged only by the member that the client contacted.
 */
export interface AuditLog {
  /**
   * Writes an audit record. It is called before the response is sent, so it must not block. If it
   * throws or rejects, the request still completes, and `coracle_audit_records_lost_total` is
   * incremented.
   */
  write(record: CallRecord): void
  /** Bytes buffered for writing, exported as `coracle_audit_pending_bytes`. Default: 0. */
  readonly pendingBytes?: number
}

/**
 * Receives warnings about slow requests and late lease expiry. At most ten warnings of each type are
 * logged every ten seconds. The number of suppressed warnings is logged afterwards.
 */
export interface SlowRequestLog {
  /** Logs a warning, using pino's signature. If it throws or rejects, the warning is dropped. */
  warn(fields: Readonly<Record<string, unknown>>, message: string): void
  /**
   * Slow unary request threshold in milliseconds (etcd's `--warning-unary-request-duration`).
   * Default: 300.
   */
  readonly requestMs?: number
  /**
   * Slow store operation threshold in milliseconds (etcd's `--warning-apply-duration`). Default:
   * 100.
   */
  readonly applyMs?: number
}

export interface RequestLogOptions {
  /** The audit log. Disabled by default. */
  readonly audit?: AuditLog | undefined
  /** The slow request log. Disabled by default. */
  readonly slowRequests?: SlowRequestLog | undefined
  /**
   * Whether to redact `@coracle/tables` keys in the audit and slow request logs. Row keys and index
   * values are replaced with a keyed hash, as in `app/users/\#5f0c2a9be1d47a33`. Default: true.
   */
  readonly logRedaction?: boolean | undefined
  /**
   * The HMAC key for `logRedaction`, at least 16 characters long. Set it to correlate log entries
   * across members and restarts. Default: a new random key at each start.
   */
  readonly logRedactionSecret?: string | undefined
}

const MIN_SECRET_LENGTH = 16

/** Throws a TypeError or RangeError that names an invalid option. */
export function checkRequestLogs(options: RequestLogOptions): void {
  const { audit, slowRequests, logRedactionSecret: secret } = options
  checkOptional(options, { logRedaction: 'boolean', logRedactionSecret: 'string' })
  if (secret !== undefined && secret.length < MIN_SECRET_LENGTH)
    throw new RangeError(
      `the log redaction secret must have at least ${MIN_SECRET_LENGTH} characters`,
    )
  if (audit !== undefined) checkMethods('audit', audit, ['write'])
  if (slowRequests === undefined) return
  checkMethods('slowRequests', slowRequests, ['warn'])
  for (const name of ['requestMs', 'applyMs'] as const)
    checkWholeNumber(`slowRequests.${name}`, slowRequests[name] ?? 1, 1)
}
