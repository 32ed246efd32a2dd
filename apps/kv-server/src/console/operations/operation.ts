import type { Operation, RequestOf, ResponseOf } from '@coracle/console/api'
import type { CallOptions, EtcdClient } from '@coracle/etcd-client'

/** An operation is a client like any other, so the cluster checks its permissions. */
export interface Caller {
  readonly etcd: EtcdClient
  /** For every call: the token of the page's user, and a signal that aborts when the page has gone. */
  readonly options: CallOptions
}

export type Handlers<Names extends Operation = Operation> = {
  readonly [Name in Names]: (request: RequestOf<Name>, caller: Caller) => Promise<ResponseOf<Name>>
}

/** How many keys a preview names. */
export const PREVIEW_KEYS = 100

/** For a call that scans a large store. */
export const SCAN_TIMEOUT_MS = 300_000
