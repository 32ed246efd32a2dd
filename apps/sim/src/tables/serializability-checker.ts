/**
 * Checks transactions for strict serializability.
 *
 * Every read-write transaction records the values it read in a `log` table. The checker replays the
 * transactions one at a time in commit order and expects the same values, so it never has to search
 * for a valid order.
 *
 * A timeline is a period in which the database is neither restored nor cleared. Each timeline is
 * checked separately.
 */
import {
  mayWrite,
  type Output,
  type Revision,
  type Rows,
  runOnModel,
  type Step,
} from '@coracle/test-fixtures/tables'
import { findFencingViolation } from './lock.ts'
import type { World } from './world.ts'

export const PREFIX = 'db/'
/** The expected output of a delete-only transaction, which reads no values. */
export const DELETED: Output = [[]]

export interface Operation {
  readonly id: number
  readonly steps: readonly Step[]
  /** The calling process. */
  readonly caller?: object
  /**
   * Whether the operation is a read with `consistency: 'local'`. Such a read may be stale, but must
   * see earlier writes from the same process.
   */
  readonly isLocal?: boolean
  /** Logical time at which the operation started. */
  readonly calledAt: number
  returnedAt: number
  /**
   * The result of the operation, or its status if it has no result:
   * - `pending`: still in flight.
   * - `unknown`: may or may not have committed.
   * - `failed`: did not commit.
   */
  outcome:
    | 'pending'
    | 'unknown'
    | 'failed'
    | { readonly output: Output; readonly hasThrown: boolean }
}

/** A row in the `log` table. */
export interface LogRow {
  readonly id: number
  readonly output: Output
  readonly hasJob: boolean
  /** The transaction's number in the shared checker. */
  readonly write?: number | undefined
  /** The transaction's fencing token, which is the `createRevision` of its lock. */
  readonly held?: number | undefined
}

export class SerializabilityChecker {
  readonly #world: World
  readonly #operations: Operation[] = []
  #logicalTime = 0
  /** The logical time and `log` table row count as of the last database restore or reset. */
  #since = { time: 0, logged: 0 }

  constructor(world: World) {
    this.#world = world
  }

  get open(): readonly Operation[] {
    return this.#operations.filter(({ outcome }) => outcome === 'pending')
  }

  /** Returns the next logical timestamp. */
  mark(): number {
    return ++this.#logicalTime
  }

  begin(steps: readonly Step[], how: Pick<Operation, 'caller' | 'isLocal'> = {}): Operation {
    const id = this.#operations.length
    const operation: Operation = {
      ...how,
      id,
      steps,
      calledAt: this.mark(),
      returnedAt: Infinity,
      outcome: 'pending',
    }
    this.#operations.push(operation)
    this.#world.trace.add(`call ${id}: ${JSON.stringify(steps)}`)
    return operation
  }

  end(operation: Operation, outcome: Operation['outcome']): void {
    operation.outcome = outcome
    if (outcome !== 'unknown') operation.returnedAt = this.mark()
    const kind = typeof outcome === 'string' ? outcome : outcome.hasThrown ? 'threw' : 'resolved'
    if (kind === 'resolved' && !mayWrite(operation.steps)) this.#world.tally.reads++
    this.#world.record(`call ${kind}`, `${operation.id}`)
  }

  /**
   * Resets the checker after the database is restored or cleared. `history` contains the revisions
   * that are still in the database.
   */
  beginTimeline(history: readonly Revision[]): void {
    this.#since = { time: this.mark(), logged: readLog(history).length }
  }

  /**
   * Checks all operations since the database was last restored or cleared, up to logical time
   * `until`. Returns the expected table contents.
   */
  check(history: readonly Revision[], until: number): Rows {
    const log = readLog(history)
    const states = this.#replay(log)
    const positions = new Map(log.map(({ id }, at) => [id, at + 1]))
    const ended: { readonly operation: Operation; readonly position: number }[] = []
    for (const operation of this.#operations) {
      const { calledAt, returnedAt } = operation
      if (calledAt < this.#since.time) continue
      const before = ended.filter(
        ({ operation: other }) =>
          other.returnedAt < calledAt &&
          (!operation.isLocal || (other.caller === operation.caller && positions.has(other.id))),
      )
      // Skip this local read, because it may validly return data from before the last restore or
      // reset. That is allowed until the process commits a write.
      if (operation.isLocal && before.length === 0) continue
      const floor = Math.max(this.#since.logged, ...before.map(({ position }) => position))
      const position = positions.get(operation.id)
      if (position !== undefined && position <= floor)
        this.#violated(
          'real time',
          operation,
          'is ordered before a call that completed before it started',
        )
      if (returnedAt >= until) continue
      ended.push({
        operation,
        position: this.#checkOutcome(operation, { log, states, position, floor }),
      })
    }
    if (
      findFencingViolation(history, (revision) =>
        readLog([revision]).flatMap(({ held }) => held ?? []),
      )
    )
      this.#world.violated('fencing', 'a transaction committed without holding its lock')
    const done = readPuts(history, 'done')
    if (new Set(done).size < done.length)
      this.#world.violated('exactly once', 'a job was finished twice')
    return states.at(-1) as Rows
  }

  /**
   * Replays the committed transactions. Returns the initial state, followed by the state after each
   * transaction.
   */
  #replay(log: readonly LogRow[]): Rows[] {
    const states: Rows[] = [new Map()]
    const seen = new Set<number>()
    for (const { id, output } of log) {
      const operation = this.#operations[id] as Operation
      const serial = runOnModel(states.at(-1) as Rows, operation.steps)
      if (seen.has(id)) this.#violated('exactly once', operation, 'was committed twice')
      if (!isSame(serial.output, output))
        this.#violated(
          'serializability',
          operation,
          `read ${JSON.stringify(output)}, but serial execution reads ${JSON.stringify(serial.output)}`,
        )
      seen.add(id)
      states.push(serial.rows)
    }
    return states
  }

  /** Validates an operation's outcome and returns its position in the serial order. */
  #checkOutcome(
    operation: Operation,
    {
      log,
      states,
      position,
      floor,
    }: {
      log: readonly LogRow[]
      states: readonly Rows[]
      position: number | undefined
      floor: number
    },
  ): number {
    const { outcome, steps, returnedAt } = operation
    const hasCommitted = typeof outcome === 'object' && !outcome.hasThrown && mayWrite(steps)
    if (hasCommitted !== (position !== undefined))
      this.#violated(
        'outcome',
        operation,
        hasCommitted ? 'succeeded but was not committed' : 'failed but was committed',
      )
    if (typeof outcome === 'string') return floor
    if (position !== undefined) {
      if (!isSame(log[position - 1]?.output, outcome.output))
        this.#violated('outcome', operation, 'has the result of another attempt')
      return position
    }
    // A read-only operation has no position in the commit order. Find the earliest database state
    // that matches the values it read.
    for (let at = floor; at < states.length; at++) {
      if (isSame(runOnModel(states[at] as Rows, steps).output, outcome.output)) return at
      if ((this.#operations[log[at]?.id ?? -1]?.calledAt ?? 0) > returnedAt) break
    }
    this.#violated(
      'serializability',
      operation,
      `read ${JSON.stringify(outcome.output)}, which matches no state during the call`,
    )
    return floor
  }

  #violated(property: string, { id, steps }: Operation, what: string): void {
    this.#world.violated(property, `call ${id} ${what}: ${JSON.stringify(steps)}`)
  }
}

/**
 * Extracts the committed transactions from the revision history, in commit order. A commit appears
 * as an insert into the `log` table or, for a delete-only transaction, as a deletion from the
 * `tokens` table.
 */
export function readLog(history: readonly Revision[]): LogRow[] {
  return history.flat().flatMap(({ type, pair }) => {
    const [table, key] = pair.keyText.slice(PREFIX.length).split('/')
    if (type === 'put') return table === 'log' ? (pair.json() as LogRow) : []
    return table === 'tokens' ? { id: Number(key), output: DELETED, hasJob: false } : []
  })
}

/** Returns the rows written to a table, in commit order. */
export function readPuts(history: readonly Revision[], table: string): unknown[] {
  return history
    .flat()
    .filter(({ type, pair }) => type === 'put' && pair.keyText.startsWith(`${PREFIX}${table}/`))
    .map(({ pair }) => pair.json())
}

export function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}
