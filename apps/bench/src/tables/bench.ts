/** Benchmarks `@coracle/tables` transactions on three embedded members with fsync enabled. */
import { etcdClient } from '@coracle/etcd-client'
import { Etcd3 } from 'etcd3'
import { type Bench, figure, type Row } from '../report.ts'
import { median, middleRound } from '../statistics.ts'
import { type CallName, type Consistency, timeCalls, type Timing } from './calls.ts'
import { findPostgres, startPostgres } from './postgres.ts'
import { type Service, type ServiceOptions, startService } from './service.ts'
import { type Account, increment, locateRow, measure, openAccounts } from './workload.ts'

/** JIT warm-up takes about 100,000 transactions. */
const WARM_UP_ROUNDS = 5
const IN_FLIGHT = 256

const [SMALL = 0, LARGE = 0] = readSetting('ROWS', '1e4,5e6').split(',').map(Number)
const ROUNDS = Number(readSetting('ROUNDS', '5'))
const DATA = {
  rowBytes: Number(readSetting('VALUE_BYTES', '220')),
  keepIn: process.env['CORACLE_BENCH_DIRECTORY'],
} satisfies Partial<ServiceOptions>

export const TABLES_BENCHES: Readonly<Record<string, Bench>> = {
  'tables:postgres': benchPostgres,
  'tables:fairness': benchFairness,
  'tables:stm': benchStm,
  'tables:size': benchSize,
}

interface Comparison {
  readonly what: string
  readonly call: CallName
  readonly consistency?: Consistency
  readonly theirs?: 'terseShop'
}

const COMPARISONS: readonly Comparison[] = [
  { what: 'get a row', call: 'get' },
  { what: 'get a row, as a local read', call: 'get', consistency: 'local' },
  { what: '20 rows by an index', call: 'list' },
  { what: '20 rows by an index, as a local read', call: 'list', consistency: 'local' },
  { what: 'transfer between two rows', call: 'transfer' },
  { what: 'the same, beside one statement', call: 'transfer', theirs: 'terseShop' },
  { what: 'insert with two indexes', call: 'insert' },
  { what: 'insert 10,000 such rows at once', call: 'import' },
]

/** The tables workload runs in the leader's process. The Postgres client runs in this process. */
async function* benchPostgres(progress: (what: string) => void): AsyncGenerator<Row> {
  const programs = findPostgres()
  if (programs === null) return progress('Postgres is not installed: PG_BIN names its programs')
  await using postgres = await startPostgres(programs)
  await using service = await startService({ ...DATA, rows: 0 })
  const [leader] = await service.listMembers()
  progress(`beside Postgres ${postgres.version}`)
  for (const {
    what,
    call,
    consistency = 'linearizable',
    theirs: counterpart = 'shop',
  } of COMPARISONS)
    for (const inFlight of call === 'import' ? [1] : [1, 64]) {
      const load = { call, inFlight, seconds: 1 }
      const rounds = await repeat(async () => ({
        ours: await leader.ask('call', { ...load, consistency }),
        theirs: await timeCalls(postgres[counterpart], load),
      }))
      const pick = (side: 'ours' | 'theirs', field: keyof Timing): string =>
        figure(medianOf(rounds, (round) => round[side][field]))
      const waits = (side: 'ours' | 'theirs'): string =>
        `median ${pick(side, 'medianMs')} ms, p99 ${pick(side, 'p99Ms')} ms`
      const stallMs = figure(Math.max(...rounds.map(({ ours }) => ours.longestStallMs)))
      const { value, theirs, ratio } = middleRound(rounds, (round) => [
        round.ours.rate,
        round.theirs.rate,
      ])
      yield {
        what: `tables: ${what}, ${inFlight} in flight`,
        value,
        unit: '/s',
        ratio,
        note: `${waits('ours')}, longest stall ${stallMs} ms; Postgres: ${figure(theirs)} /s, ${waits('theirs')}`,
      }
    }
  if ((await service.listMembers())[0] !== leader) throw new Error('the leader has changed')
}

/** Measures fairness when all processes increment the same row. */
async function* benchFairness(): AsyncGenerator<Row> {
  await using service = await startService({ ...DATA, rows: SMALL })
  for (const inFlight of [Math.floor(IN_FLIGHT / 3), 1]) {
    const rounds = await repeat(async () => {
      const load = { inFlight, seconds: 1, from: 0, to: 1 }
      return await Promise.all((await service.listMembers()).map((each) => each.ask('run', load)))
    })
    const rates = [0, 1, 2].map((at) => medianOf(rounds, (round) => round[at]?.rate ?? 0))
    const wait = figure(Math.max(...rounds.flat().map(({ longestWaitMs }) => longestWaitMs)))
    yield {
      what: `tables: one hot row, ${inFlight} in flight in each process, the slowest process`,
      value: Math.min(...rates),
      unit: '/s',
      ratio: Math.min(...rates) / Math.max(...rates),
      note: `leader first: ${rates.map(figure).join(', ')} /s; longest wait: ${wait} ms`,
    }
  }
}

/** Both libraries run in this process and connect to the leader over gRPC. */
async function* benchStm(): AsyncGenerator<Row> {
  await using service = await startService({ ...DATA, rows: SMALL, servesClients: true })
  const [leader] = await service.listMembers()
  const { endpoint } = await leader.ask('describe', null)
  await using etcd = etcdClient({ endpoints: endpoint })
  await using db = openAccounts(etcd)
  const etcd3 = new Etcd3({ hosts: `http://${endpoint}` })
  using _ = { [Symbol.dispose]: () => etcd3.close() }
  const incrementByStm = (row: number): Promise<unknown> =>
    etcd3.stm({ retries: 100 }).transact(async (stm) => {
      const account = (await stm.get(locateRow(row)).json()) as Account
      await stm.put(locateRow(row)).value(JSON.stringify({ ...account, count: account.count + 1 }))
    })
  const load = { inFlight: 100, seconds: 1, from: 0, to: SMALL }
  const rounds = await repeat(async () => ({
    ours: (await measure((row) => increment(db, row), load)).rate,
    theirs: (await measure(incrementByStm, load)).rate,
  }))
  const { value, theirs, ratio } = middleRound(rounds, (round) => [round.ours, round.theirs])
  yield {
    what: `tables: ${load.inFlight} in flight over gRPC`,
    value,
    unit: '/s',
    ratio,
    note: `stm of etcd3: ${figure(theirs)} /s`,
  }
}

/** Compares a large table with a small table, in separate clusters. */
async function* benchSize(progress: (what: string) => void): AsyncGenerator<Row> {
  const rows = `${figure(LARGE)} rows`
  progress(`${rows} of ${DATA.rowBytes} bytes`)
  await using large = await startService({ ...DATA, rows: LARGE })
  await using small = await startService({ ...DATA, rows: SMALL })
  const rounds = await repeat(async () => ({
    large: await runApart(large, LARGE, divide(IN_FLIGHT)),
    small: await runApart(small, SMALL, divide(IN_FLIGHT)),
  }))
  const beside = `with ${figure(SMALL)} rows`
  const { value, theirs, ratio } = middleRound(rounds, (round) => [
    round.large.rate,
    round.small.rate,
  ])
  yield {
    what: `tables: ${rows}, ${IN_FLIGHT} in flight over three processes`,
    value,
    unit: '/s',
    ratio,
    note: `${beside}: ${figure(theirs)} /s`,
  }
  const stallMs = (size: 'large' | 'small'): number =>
    Math.max(...rounds.map((round) => round[size].longestStallMs))
  yield {
    what: `tables: ${rows}, the longest stall of an event loop`,
    value: stallMs('large'),
    unit: 'ms',
    note: `${beside}: ${figure(stallMs('small'))} ms`,
  }
  const restarts = await measureRestarts(large)
  yield {
    what: `tables: ${rows}, SIGKILL of a member until it serves again`,
    value: Math.max(...restarts),
    unit: 's',
    note: `the longest of ${restarts.map(figure).join(', ')} s`,
  }
}

/**
 * Gives each process a disjoint third of the rows. `inFlight` lists the concurrency per process,
 * leader first.
 */
async function runApart(
  service: Service,
  rows: number,
  inFlight: readonly number[],
): Promise<Record<'rate' | 'longestStallMs', number>> {
  const share = Math.floor(rows / 3)
  const usages = await Promise.all(
    (await service.listMembers()).map((member, at) => {
      const own = { from: at * share, to: (at + 1) * share }
      return member.ask('run', { ...own, inFlight: inFlight[at] ?? 0, seconds: 1 })
    }),
  )
  return {
    rate: usages.reduce((total, { rate }) => total + rate, 0),
    longestStallMs: Math.max(...usages.map(({ longestStallMs }) => longestStallMs)),
  }
}

/** Restarts the members one at a time and returns each restart time in seconds. */
async function measureRestarts(service: Service): Promise<number[]> {
  const seconds: number[] = []
  for (const member of await service.listMembers()) {
    await member.kill()
    const start = performance.now()
    await member.start()
    seconds.push((performance.now() - start) / 1_000)
  }
  return seconds
}

/**
 * Runs all rounds and discards the warm-up. Each round measures every system, so that noise affects
 * them equally.
 */
async function repeat<Round>(run: () => Promise<Round>): Promise<Round[]> {
  const rounds: Round[] = []
  while (rounds.length < WARM_UP_ROUNDS + ROUNDS) rounds.push(await run())
  return rounds.slice(WARM_UP_ROUNDS)
}

function medianOf<Round>(rounds: readonly Round[], pick: (round: Round) => number): number {
  return median(rounds.map(pick))
}

function divide(inFlight: number): number[] {
  return [0, 1, 2].map((at) => Math.floor((inFlight + at) / 3))
}

function readSetting(name: string, fallback: string): string {
  return process.env[`CORACLE_BENCH_${name}`] ?? fallback
}
