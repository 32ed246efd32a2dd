/** Transactions of `@coracle/tables` on three embedded members with fsync. */
import { etcdClient } from '@coracle/etcd-client'
import { Etcd3 } from 'etcd3'
import { type Bench, figure, type Row } from '../report.ts'
import { median } from '../statistics.ts'
import { MEMBER, startTrio } from '../trio.ts'
import { type Service, type ServiceOptions, startService } from './service.ts'
import { type Account, increment, locateRow, measure, openAccounts } from './workload.ts'

/** V8 has compiled all of a transaction's path after some 100,000 of them. */
const WARM_UP_ROUNDS = 5
const IN_FLIGHT = 256

const [SMALL = 0, LARGE = 0] = readSetting('ROWS', '1e4,5e6').split(',').map(Number)
const ROUNDS = Number(readSetting('ROUNDS', '5'))
const DATA = {
  rowBytes: Number(readSetting('VALUE_BYTES', '220')),
  keepIn: process.env['CORACLE_BENCH_DIRECTORY'],
} satisfies Partial<ServiceOptions>

export const TABLES_BENCHES: Readonly<Record<string, Bench>> = {
  'tables:rate': benchRate,
  'tables:fairness': benchFairness,
  'tables:stm': benchStm,
  'tables:size': benchSize,
}

/** Without conflicts between processes, beside bare `propose` at the leader of another cluster. */
async function* benchRate(): AsyncGenerator<Row> {
  await using service = await startService({ ...DATA, rows: SMALL })
  await using bare = await startTrio(process.execPath, [MEMBER, 'bare'])
  const rounds = await repeat(async () => ({
    proposals: await bare.rate({ inFlight: IN_FLIGHT, pace: 'together' }),
    'at the leader': await runApart(service, SMALL, [IN_FLIGHT, 0, 0]),
    'over three processes': await runApart(service, SMALL, divide(IN_FLIGHT)),
    requests: await rewriteAtLeader(service),
  }))
  const proposals = figure(medianOf(rounds, (round) => round.proposals))
  for (const where of ['at the leader', 'over three processes'] as const) {
    const cpuMicros = figure(medianOf(rounds, (round) => round[where].cpuMicros))
    yield {
      what: `tables: ${IN_FLIGHT} in flight ${where}`,
      value: medianOf(rounds, (round) => round[where].rate),
      unit: '/s',
      ratio: medianOf(rounds, (round) => round[where].rate / round.proposals),
      note: `propose: ${proposals} /s; CPU time of all members: ${cpuMicros} µs each`,
    }
  }
  yield {
    what: 'tables: only their requests, by the client at the leader',
    value: medianOf(rounds, (round) => round.requests),
    unit: '/s',
    ratio: medianOf(rounds, (round) => round.requests / round.proposals),
  }
}

/** All processes increment one row. */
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

/** Both libraries run in this process, and reach the leader over gRPC. */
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
    value: medianOf(rounds, ({ ours }) => ours),
    unit: '/s',
    ratio: medianOf(rounds, ({ ours, theirs }) => ours / theirs),
    note: `stm of etcd3: ${figure(medianOf(rounds, ({ theirs }) => theirs))} /s`,
  }
}

/** A large table beside a small one in another cluster. */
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
  yield {
    what: `tables: ${rows}, ${IN_FLIGHT} in flight over three processes`,
    value: medianOf(rounds, (round) => round.large.rate),
    unit: '/s',
    ratio: medianOf(rounds, (round) => round.large.rate / round.small.rate),
    note: `${beside}: ${figure(medianOf(rounds, (round) => round.small.rate))} /s`,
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

/** Each process has a third of the rows for itself. `inFlight` begins with the leader's. */
async function runApart(
  service: Service,
  rows: number,
  inFlight: readonly number[],
): Promise<Record<'rate' | 'cpuMicros' | 'longestStallMs', number>> {
  const share = Math.floor(rows / 3)
  const usages = await Promise.all(
    (await service.listMembers()).map((member, at) => {
      const own = { from: at * share, to: (at + 1) * share }
      return member.ask('run', { ...own, inFlight: inFlight[at] ?? 0, seconds: 1 })
    }),
  )
  const sum = (field: 'rate' | 'cpuMsPerSecond'): number =>
    usages.reduce((total, usage) => total + usage[field], 0)
  return {
    rate: sum('rate'),
    cpuMicros: (1_000 * sum('cpuMsPerSecond')) / sum('rate'),
    longestStallMs: Math.max(...usages.map(({ longestStallMs }) => longestStallMs)),
  }
}

async function rewriteAtLeader(service: Service): Promise<number> {
  const [leader] = await service.listMembers()
  return await leader.ask('rewrite', { inFlight: IN_FLIGHT, seconds: 1, from: 0, to: SMALL })
}

/** In seconds, for each member in turn. */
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

/** Within a round the subjects take turns, so that a change of the machine's speed affects all. */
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
