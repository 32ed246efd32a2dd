/**
 * Checks that the calls are strictly serializable.
 *
 * Every transaction that may write also puts a row into the table `log`, with what it has read. The order of
 * these rows in the cluster's history must be a serial order, so no search is needed, however many calls
 * overlap. A restore, or emptying the database, begins another timeline.
 */
import {
  mayWrite,
  type Output,
  type Revision,
  type Rows,
  runOnModel,
  type Step,
} from '@coracle/test-fixtures/tables'
import { findUnheld } from './lock.ts'
import type { World } from './world.ts'

export const PREFIX = 'db/'
/** The output of a transaction that deletes one row. */
export const DELETED: Output = [[]]

export interface Operation {
  readonly id: number
  readonly steps: readonly Step[]
  /** The process that has made the call. */
  readonly caller?: object
  /** A local read must see only the commits of its own process. */
  readonly isLocal?: boolean
  /** Places in the order of all calls and returns. */
  readonly calledAt: number
  returnedAt: number
  /** `failed`: the caller was told that nothing is written. */
  outcome: 'open' | 'unknown' | 'failed' | { readonly output: Output; readonly hasThrown: boolean }
}

/** A row of `log`. */
export interface Logged {
  readonly id: number
  readonly output: Output
  readonly hasJob: boolean
  /** The `createRevision` of the lock that it has required. */
  readonly held?: number | undefined
}

export class Ledger {
  readonly #world: World
  readonly #operations: Operation[] = []
  #moments = 0
  /** When the present timeline began, and how many rows of the log it took over. */
  #since = { moment: 0, logged: 0 }

  constructor(world: World) {
    this.#world = world
  }

  get open(): readonly Operation[] {
    return this.#operations.filter(({ outcome }) => outcome === 'open')
  }

  /** A place in the order of all calls and returns. */
  mark(): number {
    return ++this.#moments
  }

  begin(steps: readonly Step[], how: Pick<Operation, 'caller' | 'isLocal'> = {}): Operation {
    const id = this.#operations.length
    const operation: Operation = {
      ...how,
      id,
      steps,
      calledAt: this.mark(),
      returnedAt: Infinity,
      outcome: 'open',
    }
    this.#operations.push(operation)
    this.#world.trace.add(`call ${id}: ${JSON.stringify(steps)}`)
    return operation
  }

  end(operation: Operation, outcome: Operation['outcome']): void {
    operation.outcome = outcome
    if (outcome !== 'unknown') operation.returnedAt = this.mark()
    const kind = typeof outcome === 'string' ? outcome : outcome.hasThrown ? 'threw' : 'resolved'
    if (kind === 'resolved')
      this.#world.tally[mayWrite(operation.steps) ? 'acknowledged' : 'reads']++
    this.#world.record(`call ${kind}`, `${operation.id}`)
  }

  /** Calls that begin from now on must see all of this history. */
  beginTimeline(history: readonly Revision[]): void {
    this.#since = { moment: this.mark(), logged: readLog(history).length }
  }

  /** Checks the present timeline, which ended at the moment `until`. Returns its last state. */
  check(history: readonly Revision[], until: number): Rows {
    const log = readLog(history)
    const states = this.#replay(log)
    const places = new Map(log.map(({ id }, at) => [id, at + 1]))
    const ended: { readonly operation: Operation; readonly place: number }[] = []
    for (const operation of this.#operations) {
      const { calledAt, returnedAt } = operation
      if (calledAt < this.#since.moment) continue
      const before = ended.filter(
        ({ operation: other }) =>
          other.returnedAt < calledAt &&
          (!operation.isLocal || (other.caller === operation.caller && places.has(other.id))),
      )
      // Until its process has committed in this timeline, a local read may see an earlier one.
      if (operation.isLocal && before.length === 0) continue
      const floor = Math.max(this.#since.logged, ...before.map(({ place }) => place))
      const place = places.get(operation.id)
      if (place !== undefined && place <= floor)
        this.#violated('real time', operation, 'is before a call that had ended')
      if (returnedAt >= until) continue
      ended.push({
        operation,
        place: this.#checkOutcome(operation, { log, states, place, floor }),
      })
    }
    if (findUnheld(history, (revision) => readLog([revision]).flatMap(({ held }) => held ?? [])))
      this.#world.violated('fencing', 'a transaction has committed without its lock')
    const done = readPuts(history, 'done')
    if (new Set(done).size < done.length)
      this.#world.violated('exactly once', 'a job was finished twice')
    return states.at(-1) as Rows
  }

  /** The state before the log, and after each of its rows. */
  #replay(log: readonly Logged[]): Rows[] {
    const states: Rows[] = [new Map()]
    const seen = new Set<number>()
    for (const { id, output } of log) {
      const operation = this.#operations[id] as Operation
      const alone = runOnModel(states.at(-1) as Rows, operation.steps)
      if (seen.has(id)) this.#violated('exactly once', operation, 'was committed twice')
      if (!isSame(alone.output, output))
        this.#violated(
          'serializability',
          operation,
          `read ${JSON.stringify(output)}, and alone ${JSON.stringify(alone.output)}`,
        )
      seen.add(id)
      states.push(alone.rows)
    }
    return states
  }

  /** Returns how many rows of the log precede the end of the call. */
  #checkOutcome(
    operation: Operation,
    {
      log,
      states,
      place,
      floor,
    }: {
      log: readonly Logged[]
      states: readonly Rows[]
      place: number | undefined
      floor: number
    },
  ): number {
    const { outcome, steps, returnedAt } = operation
    const hasCommitted = typeof outcome === 'object' && !outcome.hasThrown && mayWrite(steps)
    if (hasCommitted !== (place !== undefined))
      this.#violated(
        'outcome',
        operation,
        hasCommitted ? 'has resolved, and is lost' : 'has failed, and is committed',
      )
    if (typeof outcome === 'string') return floor
    if (place !== undefined) {
      if (!isSame(log[place - 1]?.output, outcome.output))
        this.#violated('outcome', operation, 'has the result of another attempt')
      return place
    }
    // It has written nothing, and takes the first place at which it could have read what it did.
    for (let at = floor; at < states.length; at++) {
      if (isSame(runOnModel(states[at] as Rows, steps).output, outcome.output)) return at
      if ((this.#operations[log[at]?.id ?? -1]?.calledAt ?? 0) > returnedAt) break
    }
    this.#violated(
      'serializability',
      operation,
      `read ${JSON.stringify(outcome.output)}, which was never so while it ran`,
    )
    return floor
  }

  #violated(property: string, { id, steps }: Operation, what: string): void {
    this.#world.violated(property, `call ${id} ${what}: ${JSON.stringify(steps)}`)
  }
}

/** The transactions of a history, in order. One that only deletes is known by the token that it deletes. */
export function readLog(history: readonly Revision[]): Logged[] {
  return history.flat().flatMap(({ type, pair }) => {
    const [table, key] = pair.keyText.slice(PREFIX.length).split('/')
    if (type === 'put') return table === 'log' ? (pair.json() as Logged) : []
    return table === 'tokens' ? { id: Number(key), output: DELETED, hasJob: false } : []
  })
}

/** The rows that were put into a table, in order. */
export function readPuts(history: readonly Revision[], table: string): unknown[] {
  return history
    .flat()
    .filter(({ type, pair }) => type === 'put' && pair.keyText.startsWith(`${PREFIX}${table}/`))
    .map(({ pair }) => pair.json())
}

export function isSame(a: unknown, b: unknown): boolean {
  return JSON.stringify(a) === JSON.stringify(b)
}
