import { brandClass } from '@coracle/etcd-protocol/internal'
import { EtcdError } from '@coracle/etcd-protocol/errors'

/**
 * The outcome of a failed call.
 *
 * - `not-applied`: the call definitely had no effect.
 * - `unknown`: the call may have been applied, or may be applied later even if a read does not show
 *   it yet. Retry only in a transaction whose comparison prevents a duplicate write.
 */
export type Outcome = 'not-applied' | 'unknown'

/**
 * Why a connection to one address failed. `code` is Node's, `NO_RESPONSE` or `CLOSED_IN_HANDSHAKE`.
 */
export interface ConnectError {
  readonly code?: string
  readonly address?: string
}

interface Details {
  readonly outcome?: Outcome
  readonly endpoint?: string | undefined
  readonly compactRevision?: number
  readonly cause?: unknown
  /** @internal */
  readonly connectErrors?: readonly ConnectError[] | undefined
}

/**
 * The error for a failed call. `code` is the gRPC status code. Server error messages are preserved.
 */
export class ClientError extends EtcdError {
  static {
    brandClass(this, 'ClientError')
  }

  readonly outcome: Outcome
  /** The endpoint of the last attempt, if a connection was established. */
  declare readonly endpoint?: string
  /** The oldest available revision. Set when a watch fails because its revision was compacted. */
  declare readonly compactRevision?: number
  /**
   * The error of each address, if no endpoint could be reached.
   *
   * @internal
   */
  declare readonly connectErrors?: readonly ConnectError[]

  constructor(
    { code, message }: Pick<EtcdError, 'code' | 'message'>,
    { outcome = 'not-applied', endpoint, compactRevision, cause, connectErrors }: Details = {},
  ) {
    super(code, message)
    this.outcome = outcome
    if (endpoint !== undefined) this.endpoint = endpoint
    if (compactRevision !== undefined) this.compactRevision = compactRevision
    if (cause !== undefined) this.cause = cause
    // Not enumerable, because a printed error would repeat its message.
    if (connectErrors) Object.defineProperty(this, 'connectErrors', { value: connectErrors })
  }
}

/**
 * Matches an etcd error by message, because messages are stable across etcd versions and codes are
 * not.
 */
export function is(error: unknown, known: EtcdError): boolean {
  return error instanceof EtcdError && error.message === known.message
}

/** Shared by all copies of this package. */
const SHUTDOWN = Symbol.for('@coracle/etcd-client/shutdown')

/** Marks an error as caused by the client's shutdown. */
export function markShutdown(error: ClientError): ClientError {
  return Object.defineProperty(error, SHUTDOWN, { value: true })
}

/**
 * Whether a call failed because the client or its in-process server was closed, so that no retry
 * can succeed. The status code is not enough, because a remote member that restarts sends the same.
 */
export function isClientShutdown(error: unknown): boolean {
  return error instanceof ClientError && SHUTDOWN in error
}
