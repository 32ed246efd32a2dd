/** Load on servers with etcd's API: closed loops of one operation on random keys. */

/** `txn`: a comparison, a put and a get. */
export type Operation = 'get' | 'put' | 'txn'

export interface Load {
  readonly operation: Operation
  /** Connections go to these members in turn. */
  readonly addresses: readonly string[]
  readonly connections: number
  /** In total. */
  readonly clients: number
  readonly seconds: number
}

/** The keys of a load. */
export interface DataSet {
  readonly keys: number
  readonly valueBytes: number
  /** The puts between two compactions. */
  readonly compactEvery: number
}

/**
 * `fill` writes each key once, in transactions of up to 100 puts, and then ends. `churn` writes as many,
 * at random, and compacts.
 */
export interface DataSetLoad extends Omit<Load, 'operation'>, DataSet {
  readonly operation: Operation | 'churn' | 'fill'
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
