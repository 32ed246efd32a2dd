/** Benchmarks `@coracle/tables` transactions on three embedded members with fsync enabled. */
import { etcdClient } from '@coracle/etcd-client'
import { Etcd3 } from 'etcd3'
import { roundCount } from '../interleave.ts'
import { type Bench, figure, type Row } from '../report.ts'
import { relativeTo } from '../statistics.ts'
import { benchBusy } from './busy.ts'
import { benchDeployments } from './deployments.ts'
import { type Service, type ServiceOptions, startService } from './service.ts'
import { type Account, increment, locateRow, measure, openAccounts } from './workload.ts'

/** JIT warm-up takes about 100,000 transactions. */
const WARM_UP_ROUNDS = 5
const IN_FLIGHT = 256

const [SMALL = 0, LARGE = 0] = readSetting('ROWS', '1e4,5e6').split(',').map(Number)
const ROUNDS = roundCount(5)
const DATA = {
  rowBytes: Number(readSetting('VALUE_BYTES', '220')),
  keepIn: process.env['CORACLE_BENCH_DIRECTORY'],
} satisfies Partial<ServiceOptions>

export const TABLES_BENCHES: Readonly<Record<string, Bench>> = {
  'tables:postgres': benchDeployments,
  'tables:busy': benchBusy,
  'tables:fairness': benchFairness,
  'tables:stm': benchStm,
  'tables:size': benchSize,
}

/** Measures fairness when all processes increment the same row. */
async function* benchFairness(): AsyncGenerator<Row> {
  await using service = await startService({ ...DATA, rows: SMALL })
  for (const inFlight of [Math.floor(IN_FLIGHT / 3), 1]) {
    const rounds = await repeat(async () => {
      const load = { inFlight, seconds: 1, from: 0, to: 1 }
      return await Promise.all((await service.listMembers()).map((each) => each.ask('run', load)))
    })
    const rates = rounds.map((round) => round.map(({ rate }) => rate))
    const wait = figure(Math.max(...rounds.flat().map(({ longestWaitMs }) => longestWaitMs)))
    yield {
      what: `tables: one hot row, ${inFlight} in flight in each process`,
      unit: '/s',
      ...relativeTo('fastest process', {
        'slowest process': rates.map((round) => Math.min(...round)),
        'fastest process': rates.map((round) => Math.max(...round)),
      }),
      note: `maximum latency: ${wait} ms`,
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
  yield {
    what: `tables: ${load.inFlight} in flight over gRPC`,
    unit: '/s',
    ...relativeTo('etcd3 stm', {
      tables: rounds.map(({ ours }) => ours),
      'etcd3 stm': rounds.map(({ theirs }) => theirs),
    }),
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
  const fewRows = `with ${figure(SMALL)} rows`
  yield {
    what: `tables: ${rows}, ${IN_FLIGHT} in flight over three processes`,
    unit: '/s',
    ...relativeTo(fewRows, {
      [`with ${rows}`]: rounds.map((round) => round.large.rate),
      [fewRows]: rounds.map((round) => round.small.rate),
    }),
  }
  const stallMs = (size: 'large' | 'small'): number =>
    Math.max(...rounds.map((round) => round[size].longestStallMs))
  yield {
    what: `tables: ${rows}, the longest stall of an event loop`,
    value: stallMs('large'),
    unit: 'ms',
    note: `${fewRows}: ${figure(stallMs('small'))} ms`,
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

function divide(inFlight: number): number[] {
  return [0, 1, 2].map((at) => Math.floor((inFlight + at) / 3))
}

function readSetting(name: string, fallback: string): string {
  return process.env[`CORACLE_BENCH_${name}`] ?? fallback
}
