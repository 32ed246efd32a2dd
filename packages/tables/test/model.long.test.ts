/**
 * Runs random programs against the public API and checks that the results match some serial order.
 */
import { isDeepStrictEqual } from 'node:util'
import { seededRandom } from '@coracle/raft-core/internal'
import { expect, test } from 'vitest'
import { type OpenDatabase, queue, table, type TransactionTables, typed } from '../src/index.ts'
import { range, useServer } from './support/server.ts'

const KEYS = 4
const VALUES = 3
const TABLES = {
  rows: table({
    key: typed<number>(),
    schema: typed<Row>(),
    indexes: { byRank: { on: ['rank'] }, byTag: { on: [{ path: ['tags'], each: true }] } },
  }),
  jobs: queue<number>(),
}
const server = useServer()

type Db = OpenDatabase<typeof TABLES>
type Tx = TransactionTables<typeof TABLES>
type Random = (below: number) => number
type Row = { rank: number; tags: number[] }
type State = { rows: (Row | undefined)[]; jobs: number }

interface Operation {
  run(tx: Tx): unknown
  /** Applies the operation to the in-memory model and returns the expected result. */
  model(state: State): unknown
}

interface Program {
  /** Each step is either one operation or an array of nested transactions that run concurrently. */
  readonly steps: readonly (Operation | Program[])[]
  readonly throws: boolean
}

class Rollback extends Error {}

function select({ rows }: State, matches: (row: Row, key: number) => boolean) {
  return rows.flatMap((value, key) => (value && matches(value, key) ? [{ key, value }] : []))
}

function randomRead(below: Random): Operation {
  const [key, value] = [below(KEYS), below(VALUES)]
  const fromKey = (state: State) => select(state, (_, at) => at >= key)
  const ranked = (state: State) => select(state, ({ rank }) => rank === value)
  const tagged = (state: State) => select(state, ({ tags }) => tags.includes(value))
  const reads: Operation[] = [
    { run: ({ rows }) => rows.get(key), model: ({ rows }) => rows[key] },
    { run: ({ rows }) => rows.list({ from: key }), model: fromKey },
    { run: ({ rows }) => rows.count({ from: key }), model: (state) => fromKey(state).length },
    {
      run: async ({ rows }) => (await rows.page({ from: key, limit: 2, reverse: true })).rows,
      model: (state) => fromKey(state).reverse().slice(0, 2),
    },
    { run: ({ rows }) => rows.byRank.get(value), model: (state) => ranked(state)[0] },
    { run: ({ rows }) => rows.byRank.list(value), model: ranked },
    { run: ({ rows }) => rows.byRank.count(value), model: (state) => ranked(state).length },
    { run: async ({ rows }) => (await rows.byTag.page(value)).rows, model: tagged },
    { run: ({ rows }) => rows.byTag.count(value), model: (state) => tagged(state).length },
    { run: ({ jobs }) => jobs.count(), model: ({ jobs }) => jobs },
  ]
  return reads[below(reads.length)]!
}

function randomWrite(below: Random): Operation {
  const [kind, key] = [below(8), below(KEYS)]
  if (kind === 0)
    return { run: ({ jobs }) => void jobs.add(key), model: (state) => void state.jobs++ }
  const row = kind < 4 ? undefined : { rank: below(VALUES), tags: [below(VALUES), below(VALUES)] }
  return {
    run: ({ rows }) => (row ? rows.put(key, row) : rows.delete(key)),
    model: ({ rows }) => void (rows[key] = row),
  }
}

/**
 * Generates random concurrent transactions. Most start with the same read, which makes write skew
 * likely.
 */
function randomPrograms(below: Random, depth: number): Program[] {
  const shared = randomRead(below)
  return range(1 + below(3)).map(() => ({
    throws: below(6) === 0,
    steps: [
      below(4) === 0 ? randomRead(below) : shared,
      ...range(1 + below(2)).map(() =>
        below(3) < depth ? randomPrograms(below, depth - 1) : randomWrite(below),
      ),
      ...(below(4) === 0 ? [randomRead(below)] : []),
    ],
  }))
}

function runAll(db: Db, programs: readonly Program[], within?: Tx): Promise<unknown[][]> {
  const run = async (tx: Tx, { steps, throws }: Program): Promise<unknown[]> => {
    const results: unknown[] = []
    for (const step of steps)
      results.push(await (Array.isArray(step) ? runAll(db, step, tx) : step.run(tx)))
    if (throws) throw new Rollback('requested', { cause: results })
    return results
  }
  return Promise.all(
    programs.map((program) =>
      db
        .transaction((tx) => run(tx, program), { within })
        .catch((error: unknown) => {
          if (error instanceof Rollback) return error.cause as unknown[]
          throw error
        }),
    ),
  )
}

/**
 * Tries every serial order of the transactions. For each order that reproduces the observed
 * results, returns the final state.
 */
function explainAll(state: State, programs: readonly Program[], results: unknown[][]): State[] {
  if (programs.length === 0) return [state]
  const states = programs.flatMap((program, at) =>
    explain(state, program, results[at]!).flatMap((next) =>
      explainAll(next, programs.toSpliced(at, 1), results.toSpliced(at, 1)),
    ),
  )
  return [...new Map(states.map((each) => [JSON.stringify(each), each])).values()]
}

function explain(before: State, { steps, throws }: Program, results: unknown[]): State[] {
  let states = [before]
  for (const [at, step] of steps.entries())
    states = states.flatMap((state) => {
      if (Array.isArray(step)) return explainAll(state, step, results[at] as unknown[][])
      const next = { ...state, rows: [...state.rows] }
      return isDeepStrictEqual(step.model(next), results[at]) ? [next] : []
    })
  return throws && states.length > 0 ? [before] : states
}

function readState(db: Db): Promise<State> {
  return db.read(async ({ rows, jobs }) => ({
    rows: await Promise.all(range(KEYS).map((key) => rows.get(key))),
    jobs: await jobs.count(),
  }))
}

test.for([1, 2, 3, 4])(
  'transactions, nested calls and each() match the model (seed %i)',
  async (seed) => {
    const below = seededRandom(seed)
    const db = server.open(TABLES)
    for (const round of range(40)) {
      const before = await readState(db)
      const programs = randomPrograms(below, 2)
      const allowed = explainAll(before, programs, await runAll(db, programs))
      const after = await readState(db)
      expect(allowed, `round ${round}`).toContainEqual(after)
      if (below(4) > 0) continue
      const promote = (row: Row): Row => ({ ...row, rank: (row.rank + 1) % VALUES })
      const over = (['rows', 'rows.byRank', 'rows.byTag'] as const)[below(3)]!
      await db.each(over, {}, ({ rows }, { key, value }) => rows.put(key, promote(value)))
      expect((await readState(db)).rows).toEqual(after.rows.map((row) => row && promote(row)))
    }
    expect(await db.checkIndex('rows.byTag')).toEqual({ stale: 0, missing: 0 })
  },
)
