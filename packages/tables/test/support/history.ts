/**
 * Records transaction histories and checks them for strict serializability. It uses the
 * linearizability checker, treating the entire database as one object and each transaction as one
 * operation.
 */
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { checkLinearizability, type Model, type Operation } from '@coracle/linearizability'
import {
  type Output,
  type Row,
  ROW_INDEXES,
  type Rows,
  runOnModel,
  runSteps,
  type Step,
  toOutput,
} from '@coracle/test-fixtures/tables'
import { database, table, typed } from '../../src/index.ts'

const ROWS = table({ key: typed<number>(), schema: typed<Row>(), indexes: ROW_INDEXES })

const MODEL: Model<Rows, readonly Step[], Output> = {
  initial: new Map(),
  identify: (rows) => JSON.stringify([...rows].sort(([a], [b]) => a - b)),
  step(before, steps, seen) {
    const { rows, output } = runOnModel(before, steps)
    return seen === undefined || JSON.stringify(seen) === JSON.stringify(output)
      ? { state: rows }
      : null
  },
}

export interface Process extends AsyncDisposable {
  /**
   * Runs a transaction and adds it to the history. Calls `pause` wherever the steps specify a
   * delay.
   */
  run(steps: readonly Step[], pause?: () => Promise<void>): Promise<void>
}

const tick = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 1))

export class History {
  readonly operations: Operation<readonly Step[], Output>[] = []
  readonly #prefix: string
  #clock = 0

  constructor(prefix: string) {
    this.#prefix = prefix
  }

  open(etcd: EtcdClient): Process {
    const db = database(etcd, {
      prefix: this.#prefix,
      tables: { rows: ROWS },
      timeoutMs: 120_000,
      // Outage reports are expected in these tests.
      onError() {},
    })
    const run: Process['run'] = async (input, pause = tick) => {
      const calledAt = this.#clock++
      // OUTCOME_UNKNOWN is not expected here, because these tests always keep a quorum reachable.
      const output = await db
        .transaction((tables) => runSteps(tables, input, { db, pause }))
        .catch(toOutput)
      this.operations.push({ input, output, calledAt, returnedAt: this.#clock++ })
    }
    return { run, [Symbol.asyncDispose]: db.close }
  }

  /** Describes a strict serializability violation, or returns null if there is none. */
  findAnomaly(): string | null {
    const verdict = checkLinearizability(MODEL, this.operations)
    if (verdict.linearizable === 'unknown') throw new Error('the checker gave up')
    return verdict.linearizable ? null : verdict.explanation
  }
}

export const LOST_RESPONSE: ClientError = new ClientError(
  { code: Code.UNAVAILABLE, message: 'lost' },
  { outcome: 'unknown' },
)

/**
 * Wraps a client so that 10% of its `txn` requests fail. In each failure, the request is dropped,
 * the request is delayed, or the response is dropped.
 */
export function unreliable(etcd: EtcdClient, below: (bound: number) => number): EtcdClient {
  const delayed: (() => Promise<unknown>)[] = []
  return {
    ...etcd,
    async txn(txn, options) {
      if (below(3) === 0) await Promise.allSettled([delayed.shift()?.()])
      const fate = below(30)
      if (fate > 2) return await etcd.txn(txn, options)
      if (fate === 0) await etcd.txn(txn, options)
      if (fate === 1) delayed.push(() => etcd.txn(txn))
      throw LOST_RESPONSE
    },
  }
}
