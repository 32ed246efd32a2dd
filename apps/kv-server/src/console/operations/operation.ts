import type { Operation, RequestOf, ResponseOf } from '@coracle/console/api'
import type { CallOptions, EtcdClient } from '@coracle/etcd-client'

/**
 * The context of a console request. Operations use a regular etcd client, so the cluster enforces
 * the user's permissions.
 */
export interface Caller {
  readonly etcd: EtcdClient
  /**
   * Options for every RPC: the user's token and a signal that aborts when the browser disconnects.
   */
  readonly options: CallOptions
}

export type Handlers<Names extends Operation = Operation> = {
  readonly [Name in Names]: (request: RequestOf<Name>, caller: Caller) => Promise<ResponseOf<Name>>
}

/** The maximum number of keys in a preview. */
export const PREVIEW_KEYS = 100

/** Timeout for RPCs that scan a large store. */
export const SCAN_TIMEOUT_MS = 300_000
