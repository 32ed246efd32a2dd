/** Per-method RPC counters. */
import type { Rpc } from '../context/method.ts'
import { toRpcLabels, RPC_LABELS } from './rpc-labels.ts'

/** Go's gRPC status names, indexed by code. */
export const CODES: readonly string[] = [
  'OK',
  'Canceled',
  'Unknown',
  'InvalidArgument',
  'DeadlineExceeded',
  'NotFound',
  'AlreadyExists',
  'PermissionDenied',
  'ResourceExhausted',
  'FailedPrecondition',
  'Aborted',
  'OutOfRange',
  'Unimplemented',
  'Internal',
  'Unavailable',
  'DataLoss',
  'Unauthenticated',
]

/**
 * Call counters for one method. They are updated on every call, so they are plain numbers rather
 * than slower Prometheus counters.
 */
export class Counts {
  started: number = 0
  received: number = 0
  sent: number = 0
  readonly handled: number[] = CODES.map(() => 0)
  readonly labels: readonly string[]

  constructor({ schema }: Pick<Rpc, 'schema'>) {
    const labels = toRpcLabels(schema)
    this.labels = RPC_LABELS.map((name) => labels[name])
  }

  end(code: number): void {
    this.handled[code] = (this.handled[code] ?? 0) + 1
  }
}
