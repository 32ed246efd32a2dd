/** The options of the audit log and of the log of slow requests, and what both say of a call. */
import { checkMethods, checkOptional } from '@coracle/raft-core/checks'
import { checkWholeNumber } from './whole-number.ts'

/**
 * Who has asked for what, and with which outcome. It never has a value, a password or a token. In keys
 * and names, a backslash is doubled, and a byte that is invisible or not UTF-8 is `\xNN`. They are cut
 * after 256 bytes, and then end with `\...`.
 */
export interface CallRecord {
  /** Such as `Put` or `UserAdd`. */
  readonly method: string
  /** The user that the caller has proved to be. Absent without authentication. */
  readonly user?: string | undefined
  /** The common name of the caller's certificate. */
  readonly certificate?: string | undefined
  /** The caller's `host:port`, or `in-process`. */
  readonly remote: string
  readonly via?: 'console' | undefined
  /** What the call was about, such as `{ key }`. */
  readonly subject?: Readonly<Record<string, unknown>> | undefined
  /**
   * `denied`: the caller is no user, or lacks the permission. `failed`: the call has changed nothing for
   * another reason. `unknown`: it has failed, but may have taken effect, or may still do so.
   */
  readonly outcome: 'ok' | 'denied' | 'failed' | 'unknown'
  /** The text that the caller has got, unless the outcome is `ok`. */
  readonly error?: string | undefined
  /** The revision of the store in the response. */
  readonly revision?: number | undefined
}

/**
 * Gets a record of each write, login, refusal, and change of users or members that a client asks this
 * member for. Calls that another member forwards are recorded there.
 */
export interface AuditLog {
  /**
   * Called before the response is sent, so it must not block. If it throws or rejects, the call is not
   * affected, and the record counts in `coracle_audit_records_lost_total`.
   */
  write(record: CallRecord): void
  /** How much waits to be written, for `coracle_audit_pending_bytes`. Default 0. */
  readonly pendingBytes?: number
}

/** Warnings about what is slow: at most ten in ten seconds of each kind, and then a count of the rest. */
export interface SlowRequestLog {
  /** Takes the arguments of a method of pino. If it throws or rejects, that warning is lost. */
  warn(fields: Readonly<Record<string, unknown>>, message: string): void
  /** For a unary call, in milliseconds, as etcd's `--warning-unary-request-duration`. Default 300. */
  readonly requestMs?: number
  /** For the store's work on one request, as etcd's `--warning-apply-duration`. Default 100. */
  readonly applyMs?: number
}

export interface RequestLogOptions {
  /** Default: none. */
  readonly audit?: AuditLog | undefined
  /** Default: none. */
  readonly slowRequests?: SlowRequestLog | undefined
  /**
   * Whether both logs replace the row and index parts of the keys of `@coracle/tables` with a keyed hash, as in
   * `app/users/\#5f0c2a9be1d47a33`. Default true.
   */
  readonly logRedaction?: boolean | undefined
  /**
   * The HMAC key for those hashes, at least 16 characters. Set it to correlate entries across members and
   * restarts. Default: random for each start.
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
