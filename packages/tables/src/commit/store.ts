import type { EtcdClient } from '@coracle/etcd-client'
import type { Tasks } from '../base/waiting.ts'
import type { Layout } from '../format/layout.ts'

/** What all parts of one database share. */
export interface Store {
  readonly etcd: EtcdClient
  readonly layout: Layout
  readonly maxTxnOps: number
  readonly maxRequestBytes: number
  readonly idempotencyTtl: number
  /** Aborts when the database is closed and its calls have ended. */
  readonly closed: AbortSignal
  readonly tasks: Tasks
  /** Passes a failure that rejects no call to `onError`, with what follows from it. */
  readonly report: (consequence: string, cause: unknown) => void
}
