/** Closed-loop workloads for the etcd API. Each workload runs one operation type on random keys. */

/**
 * The request type. `txn` is a transaction that contains a comparison, a put and a get. `list` reads
 * one of the 100 namespaces that objects.ts writes.
 */
export type Operation = 'get' | 'list' | 'put' | 'txn'

export interface Load {
  readonly operation: Operation
  /** Connections are distributed round-robin across these members. */
  readonly addresses: readonly string[]
  readonly connections: number
  /** Total number of clients across all connections. */
  readonly clients: number
  readonly seconds: number
  /** Ends the workload early, after this many requests. */
  readonly calls?: number
}

export interface DataSet {
  readonly keys: number
  readonly valueBytes: number
  /** Number of puts between compactions. */
  readonly compactEvery: number
}

/**
 * `fill` writes each key once, in transactions of up to 100 puts. `churn` performs the same number
 * of puts on random keys, with compaction. `watch` puts a key and waits for its event. `increment`
 * adds 1 to a single key, and retries its compare-and-swap until it succeeds.
 */
export interface DataSetLoad extends Omit<Load, 'operation'>, DataSet {
  readonly operation: Operation | 'churn' | 'fill' | 'increment' | 'watch'
}

export interface Measured {
  readonly calls: number
  readonly seconds: number
  readonly p50Ms: number
  readonly p99Ms: number
  readonly p999Ms: number
  readonly maxMs: number
  /** CPU time of the clients. */
  readonly cpuMs: number
}

export interface Generator<Each = Load> extends AsyncDisposable {
  readonly name: string
  run(load: Each): Promise<Measured>
}
