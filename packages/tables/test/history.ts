/**
 * Records random transactions and checks them. A history is strictly serializable exactly if it is
 * linearizable with the whole database as one object, so the checker only needs a model of that.
 */
import { ClientError, Code, type EtcdClient } from '@coracle/etcd-client'
import { fromBigInt } from '@coracle/etcd-protocol'
import { AlarmRequest_AlarmAction, AlarmType } from '@coracle/etcd-protocol/wire'
import { checkLinearizability, type Model, type Operation } from '@coracle/linearizability'
import { database, table, TablesError, type Transaction, typed } from '../src/index.ts'

interface Row {
  readonly balance: number
  readonly log: readonly number[]
  readonly color: string
  readonly badge: number | null
}

export type Step =
  | { readonly type: 'get' | 'delete'; readonly key: number }
  | { readonly type: 'put'; readonly key: number; readonly row: Row }
  | { readonly type: 'append'; readonly key: number; readonly item: number }
  | { readonly type: 'transfer'; readonly key: number; readonly to: number }
  | {
      readonly type: 'list'
      readonly from: number
      readonly limit: number
      readonly reverse: boolean
    }
  | { readonly type: 'by-color'; readonly color: string }
  | { readonly type: 'by-badge'; readonly badge: number }
  | { readonly type: 'pause' | 'throw' }

/** What each step has read, or the index that refused. */
type Output = readonly unknown[] | 'duplicate'
type Rows = ReadonlyMap<number, Row>

const TABLES = {
  rows: table({
    key: typed<number>(),
    schema: typed<Row>(),
    indexes: { byColor: { on: ['color'] }, byBadge: { on: ['badge'], unique: true } },
  }),
}

/** More than a range validates key by key. */
export const KEYS = 24
const COLORS = ['red', 'green', 'blue']

export function newRow(balance: number, color = 'red', badge: number | null = null): Row {
  return { balance, log: [], color, badge }
}

/** The rows that a step reads, and what it writes after that. */
function keysRead(step: Step): number[] {
  if (step.type === 'transfer') return [step.key, step.to]
  return step.type === 'get' || step.type === 'append' ? [step.key] : []
}

function rowsWritten(
  step: Step,
  [a, b]: readonly (Row | undefined)[],
): [number, Row | undefined][] {
  if (step.type === 'put') return [[step.key, step.row]]
  if (step.type === 'delete') return [[step.key, undefined]]
  if (step.type === 'append' && a)
    return [[step.key, { ...a, log: [...a.log.slice(-3), step.item] }]]
  if (step.type !== 'transfer' || !a || !b) return []
  return [
    [step.key, { ...a, balance: a.balance - 1 }],
    [step.to, { ...b, balance: b.balance + 1 }],
  ]
}

function runOnModel(before: Rows, steps: readonly Step[]): { rows: Rows; output: Output } {
  const rows = new Map(before)
  const output: unknown[] = []
  const sorted = () => [...rows].sort(([a], [b]) => a - b).map(([key, value]) => ({ key, value }))
  const hasDuplicate = (): boolean => {
    const badges = [...rows.values()].flatMap(({ badge }) => badge ?? [])
    return new Set(badges).size < badges.length
  }
  for (const step of steps) {
    if (step.type === 'throw') return { rows: before, output }
    if (step.type === 'list') {
      const all = sorted().filter(({ key }) => key >= step.from)
      output.push((step.reverse ? all.reverse() : all).slice(0, step.limit))
    } else if (step.type === 'by-color') {
      output.push(sorted().filter(({ value }) => value.color === step.color))
    } else if (step.type === 'by-badge') {
      if (hasDuplicate()) return { rows: before, output: 'duplicate' }
      output.push(sorted().find(({ value }) => value.badge === step.badge))
    } else {
      const read = keysRead(step).map((key) => rows.get(key))
      output.push(read)
      for (const [key, row] of rowsWritten(step, read))
        if (row) rows.set(key, row)
        else rows.delete(key)
    }
  }
  return hasDuplicate() ? { rows: before, output: 'duplicate' } : { rows, output }
}

class Thrown extends Error {
  output: readonly unknown[] = []
}

async function runOnTables(
  { rows }: Transaction<typeof TABLES>,
  steps: readonly Step[],
  pause: () => Promise<void>,
): Promise<Output> {
  const output: unknown[] = []
  for (const step of steps) {
    if (step.type === 'throw') throw Object.assign(new Thrown(), { output })
    if (step.type === 'pause') await pause()
    if (step.type === 'list') {
      const { from, limit, reverse } = step
      output.push(await rows.list({ from, limit, reverse }))
    } else if (step.type === 'by-color') output.push(await rows.byColor.list(step.color))
    else if (step.type === 'by-badge') output.push(await rows.byBadge.get(step.badge))
    else {
      const read = await Promise.all(keysRead(step).map((key) => rows.get(key)))
      output.push(read)
      for (const [key, row] of rowsWritten(step, read))
        if (row) rows.put(key, row)
        else rows.delete(key)
    }
  }
  return output
}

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

/** A seeded source of whole numbers below a bound. */
export function seeded(seed: number): (bound: number) => number {
  let state = seed
  return (bound) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0
    return Math.floor((state / 2 ** 32) * bound)
  }
}

export function randomSteps(below: (bound: number) => number): Step[] {
  const step = (): Step => {
    // Half of the steps meet on three keys.
    const key = below(below(2) === 0 ? 3 : KEYS)
    const color = COLORS[below(COLORS.length)]!
    const put = {
      type: 'put',
      key,
      row: newRow(below(1_000), color, below(3) === 0 ? below(4) : null),
    } as const
    const steps: Step[] = [
      put,
      put,
      put,
      { type: 'get', key },
      { type: 'delete', key },
      { type: 'append', key, item: below(1_000) },
      { type: 'transfer', key, to: (key + 1 + below(3)) % KEYS },
      {
        type: 'list',
        from: key,
        limit: below(2) === 0 ? KEYS : 1 + below(3),
        reverse: below(2) === 0,
      },
      below(2) === 0 ? { type: 'by-color', color } : { type: 'by-badge', badge: below(4) },
      { type: below(2) === 0 ? 'pause' : 'throw' },
    ]
    return steps[below(steps.length)]!
  }
  return Array.from({ length: 1 + below(4) }, step)
}

export interface Process extends AsyncDisposable {
  /** Runs and records a transaction. `pause` is what a step of that type waits for. */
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
    const db = database(etcd, { prefix: this.#prefix, tables: TABLES, timeoutMs: 120_000 })
    const run: Process['run'] = async (input, pause = tick) => {
      const calledAt = this.#clock++
      const output = await db
        .transaction((tables) => runOnTables(tables, input, pause))
        .catch(toOutput)
      this.operations.push({ input, output, calledAt, returnedAt: this.#clock++ })
    }
    return { run, [Symbol.asyncDispose]: db.close }
  }

  /** Null if the history is strictly serializable, else why it is not. */
  findAnomaly(): string | null {
    const verdict = checkLinearizability(MODEL, this.operations)
    if (verdict.linearizable === 'unknown') throw new Error('the checker gave up')
    return verdict.linearizable ? null : verdict.explanation
  }
}

/** No call may end without a known outcome, since a majority is always in reach. */
function toOutput(error: unknown): Output {
  if (error instanceof Thrown) return error.output
  if (error instanceof TablesError && error.code === 'UNIQUE_VIOLATION') return 'duplicate'
  throw error
}

export const FILL: readonly Step[] = Array.from({ length: KEYS }, (_, key) => ({
  type: 'put',
  key,
  row: newRow(100),
}))
/** Shows every lost write, and every entry of an index that is missing. */
export const AUDIT: readonly Step[] = [
  { type: 'list', from: 0, limit: KEYS, reverse: false },
  ...COLORS.map((color) => ({ type: 'by-color', color }) as const),
]

/** Raises the alarm of a database at its quota, until the result is disposed. */
export async function pretendFull(admin: EtcdClient): Promise<AsyncDisposable> {
  const { memberId } = await admin.status()
  await admin.raw.call('etcdserverpb.Maintenance/Alarm', {
    action: AlarmRequest_AlarmAction.ACTIVATE,
    alarm: AlarmType.NOSPACE,
    memberID: fromBigInt(memberId),
  })
  return { [Symbol.asyncDispose]: () => admin.alarms.disarm({ memberId, type: 'NOSPACE' }) }
}

export const LOST_ANSWER: ClientError = new ClientError(
  { code: Code.UNAVAILABLE, message: 'lost' },
  { outcome: 'unknown' },
)

/** A client that loses one request in ten, or its answer, or delivers it after it has reported it lost. */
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
      throw LOST_ANSWER
    },
  }
}
