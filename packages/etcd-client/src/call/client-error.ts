import { recognizeCopies } from '@coracle/etcd-protocol'
import { EtcdError } from '@coracle/etcd-protocol/errors'

/**
 * `not-applied`: the call changed nothing and never will. `unknown`: it may have been applied, or may
 * still be, even after a read has missed it. Repeat it only under a comparison that lets it apply once.
 */
export type Outcome = 'not-applied' | 'unknown'

interface Details {
  readonly outcome?: Outcome
  readonly endpoint?: string | undefined
  readonly compactRevision?: number
  readonly cause?: unknown
}

/** A failed call. `code` is gRPC's status code; a member's message is passed on unchanged. */
export class ClientError extends EtcdError {
  static {
    recognizeCopies(this, 'ClientError')
  }

  readonly outcome: Outcome
  /** Where the last attempt went, if there was a connection. */
  declare readonly endpoint?: string
  /** Of a watch that fell behind a compaction: the oldest revision that is left. */
  declare readonly compactRevision?: number

  constructor(
    { code, message }: Pick<EtcdError, 'code' | 'message'>,
    { outcome = 'not-applied', endpoint, compactRevision, cause }: Details = {},
  ) {
    super(code, message)
    this.outcome = outcome
    if (endpoint !== undefined) this.endpoint = endpoint
    if (compactRevision !== undefined) this.compactRevision = compactRevision
    if (cause !== undefined) this.cause = cause
  }
}

/** Whether the error is this one of etcd's. Texts are stable across its versions; codes are not. */
export function is(error: unknown, known: EtcdError): boolean {
  return error instanceof EtcdError && error.message === known.message
}
