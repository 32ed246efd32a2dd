import { brandClass } from '@coracle/etcd-client/internal'

/** A restore point in an archive. */
export interface Moment {
  readonly timeline: string
  readonly revision: number
  /** When the backup agent observed this revision. */
  readonly time: Date
}

/**
 * - `UNAVAILABLE`: the directory or bucket failed, denied access or is misconfigured.
 * - `DAMAGED`: a file is corrupt, missing or does not belong to the archive.
 * - `WRONG_KEY`: the key is missing or wrong, or was given for an unencrypted archive.
 * - `NOT_FOUND`: the archive does not contain the requested restore point.
 * - `AMBIGUOUS`: several timelines contain the restore point.
 * - `OTHER_CLUSTER`: the archive belongs to another cluster.
 * - `PART_OF_DATABASE`: the prefix covers only part of a `@coracle/tables` database and affects an
 *   index or queue, or the restore point falls within another in-place restore.
 * - `CHANGED`: a key changed after an in-place restore was planned.
 * - `UNFINISHED`: an in-place restore was interrupted and may be partially applied. Plan and apply
 *   it again.
 */
export type BackupErrorCode =
  | 'UNAVAILABLE'
  | 'DAMAGED'
  | 'WRONG_KEY'
  | 'NOT_FOUND'
  | 'AMBIGUOUS'
  | 'OTHER_CLUSTER'
  | 'PART_OF_DATABASE'
  | 'CHANGED'
  | 'UNFINISHED'

/**
 * A backup or restore failure. No data was restored or modified unless the code is `UNFINISHED`.
 */
export class BackupError extends Error {
  static {
    brandClass(this, 'BackupError')
  }

  override readonly name = 'BackupError'
  readonly code: BackupErrorCode
  /** The latest usable restore point before the requested target, if any. */
  readonly lastWhole: Moment | null

  constructor(
    code: BackupErrorCode,
    message: string,
    { lastWhole, ...options }: ErrorOptions & { readonly lastWhole?: Moment | undefined } = {},
  ) {
    super(message, options)
    this.code = code
    this.lastWhole = lastWhole ?? null
  }
}

export function damaged(name: string, problem: string, cause?: unknown): BackupError {
  return new BackupError('DAMAGED', `${name} ${problem}`, { cause })
}

/**
 * Whether the error means that a file is missing, corrupt or cannot be decrypted. Other files may
 * still be readable.
 */
export function isFileError(error: unknown): error is BackupError {
  return error instanceof BackupError && (error.code === 'DAMAGED' || error.code === 'WRONG_KEY')
}

/** Whether S3 responded with this error code. */
export function hasStoreCode(error: unknown, code: string): boolean {
  return error instanceof BackupError && (error.cause as Error | undefined)?.name === code
}

/** Whether S3 rejected the request itself, as opposed to failing, timing out or throttling. */
export function isRejected(error: unknown): boolean {
  if (!(error instanceof BackupError)) return false
  const { status = 0 } = Object(error.cause) as { readonly status?: number }
  return status >= 400 && status < 500 && status !== 408 && status !== 429
}

/** S3 error codes with a 4xx status that concern the connection, credentials, clock or load. */
const TRANSIENT_CODES = [
  'BadDigest',
  'ExpiredToken',
  'IncompleteBody',
  'InvalidAccessKeyId',
  'InvalidToken',
  'OperationAborted',
  'RequestExpired',
  'RequestTimeout',
  'RequestTimeTooSkewed',
  'SignatureDoesNotMatch',
  'SlowDown',
  'TokenRefreshRequired',
]

/** Whether S3 rejected the request for a reason that may be a bucket policy. */
export function isForbidden(error: unknown): boolean {
  return isRejected(error) && !TRANSIENT_CODES.some((code) => hasStoreCode(error, code))
}

/** Whether the object is in cold storage, such as Glacier, and cannot be read directly. */
export function isCold(error: unknown): boolean {
  return hasStoreCode(error, 'InvalidObjectState')
}

/** Whether the error means that a file cannot be read and retrying will not help. */
export function isUnreadable(error: unknown): error is BackupError {
  return isFileError(error) || isCold(error)
}

export function describe(error: unknown): string {
  // Fall back to the error code. Node.js leaves the message empty when it fails to connect to every
  // IP address of a host.
  const { message, code } = Object(error) as NodeJS.ErrnoException
  return message || code || String(error)
}
