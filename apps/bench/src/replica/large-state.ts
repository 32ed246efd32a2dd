/**
 * Measures the time to save, load, migrate and read a replica state close to the default
 * `maxStateBytes`.
 */
import { mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { defineMachine, startReplica } from '@coracle/replica'
import { figure, type Row } from '../report.ts'
import { watchStalls } from '../stalls.ts'

const RECORDS = 1_500_000
const RECORDS_PER_CALL = 10_000

interface State {
  readonly accounts: Map<number, Record<'id' | 'sum', number> & { readonly owner: string }>
}

const bank = defineMachine({
  initial: (): State => ({ accounts: new Map() }),
  commands: {
    open({ state: { accounts } }, count: number) {
      const end = accounts.size + count
      for (let id = accounts.size; id < end; id++)
        accounts.set(id, { id, sum: id % 100, owner: `owner ${id}` })
    },
  },
})

const bankWithCurrency = defineMachine({
  version: 2,
  previous: bank,
  migrate: (state) => ({ ...state, currency: 'EUR' }),
  initial: () => ({ ...bank.initial(), currency: 'EUR' }),
  commands: {},
})

export async function* measureLargeState(): AsyncGenerator<Row> {
  const options = { location: await mkdtemp(join(tmpdir(), 'replica-')), log() {} }
  const filled = await startReplica(bank, options)
  for (let count = 0; count < RECORDS; count += RECORDS_PER_CALL)
    await filled.commands.open(RECORDS_PER_CALL)
  yield (await time('the snapshot of close()', () => filled.close())).row

  const { row, result: loaded } = await time('a start', () => startReplica(bank, options))
  yield { ...row, note: `${row.note}; ${figure(loaded.status().stateBytes / 2 ** 20)} MiB encoded` }
  for (const isolated of [true, false]) {
    const what = `a read that sums all records, with isolated: ${isolated}`
    yield (await time(what, () => loaded.read(sumUp, { isolated }))).row
  }
  await loaded.close()

  const migrated = await time('a start with a migration', () =>
    startReplica(bankWithCurrency, options),
  )
  yield migrated.row
  await migrated.result.close()
}

function sumUp({ accounts }: State): number {
  let total = 0
  for (const { sum } of accounts.values()) total += sum
  return total
}

async function time<Result>(
  what: string,
  work: () => Promise<Result>,
): Promise<{ readonly row: Row; readonly result: Result }> {
  const { result, ms, longestStallMs } = await watchStalls(async () => {
    const start = performance.now()
    return { result: await work(), ms: performance.now() - start }
  })
  const note = `longest stall ${figure(longestStallMs)} ms`
  return {
    result,
    row: { what: `${figure(RECORDS)} records: ${what}`, value: ms, unit: 'ms', note },
  }
}
