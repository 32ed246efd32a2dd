/** Measures latency on a follower while the application blocks the members' event loops. */
import { setTimeout as sleep } from 'node:timers/promises'
import { interleave, roundCount, samplesOf } from '../interleave.ts'
import type { Row } from '../report.ts'
import { percentile } from '../statistics.ts'
import type { Probe } from './probe.ts'
import { type Service, startService } from './service.ts'

const ROUNDS = roundCount(5)
const WARM_UP_SECONDS = 1

interface Scenario {
  readonly name: string
  readonly seconds: number
  /** The fraction of the time during which handlers block each event loop. */
  readonly share: number
  readonly leaderBlockMs?: number
  readonly percentiles: Readonly<Record<string, number>>
}

const TYPICAL = { median: 0.5, p90: 0.9 }
const SCENARIOS: readonly Scenario[] = [
  { name: 'idle', seconds: 1.5, share: 0, percentiles: TYPICAL },
  { name: 'every event loop 50 % busy', seconds: 5, share: 0.5, percentiles: TYPICAL },
  {
    name: 'leader blocked for 2 s',
    seconds: 3,
    share: 0,
    leaderBlockMs: 2_000,
    percentiles: { slowest: 1 },
  },
]

export async function* benchBusy(): AsyncGenerator<Row> {
  await using inline = await startService()
  await using threaded = await startService({ workerThread: true })
  const services = { default: inline, '`workerThread: true`': threaded }
  await interleave(services, 1, warmUp)
  for (const scenario of SCENARIOS) {
    const results = await interleave(services, ROUNDS, (each, round) => run(each, scenario, round))
    const row = (what: string, unit: string, metric: (result: Result) => number): Row => ({
      what: `${scenario.name}: ${what}`,
      unit,
      samples: samplesOf(results, metric),
    })
    for (const call of ['get', 'transfer'] as const)
      for (const [name, part] of Object.entries(scenario.percentiles))
        yield row(`${name} ${call}`, 'ms', ({ latenciesMs }) => percentile(latenciesMs[call], part))
    yield row('elections', '', ({ elections }) => elections)
    const messages = new Set(
      Object.values(results)
        .flat()
        .flatMap(({ errors }) => errors),
    )
    yield {
      ...row('failed operations', '', ({ errors }) => errors.length),
      note: [...messages].join('; '),
    }
  }
}

/** Warms up all members, because their roles change after an election. */
async function warmUp(service: Service): Promise<void> {
  const load = { inFlight: 4, seconds: WARM_UP_SECONDS, consistency: 'linearizable' } as const
  for (const member of await service.listMembers())
    for (const call of ['get', 'transfer'] as const) await member.ask('call', { ...load, call })
}

type Result = Probe & { readonly elections: number }

async function run(
  service: Service,
  { seconds, share, leaderBlockMs }: Scenario,
  round: number,
): Promise<Result> {
  const [leader, follower, other] = await service.listMembers()
  const load = (role: string) => ({ seconds, share, seed: `${round}/${role}` })
  const before = await follower.ask('describe', null)
  const [probe] = await Promise.all([
    follower.ask('probe', load('follower')),
    other.ask('runHandlers', load('other')),
    leaderBlockMs === undefined
      ? leader.ask('runHandlers', load('leader'))
      : sleep(300).then(() => leader.ask('block', leaderBlockMs)),
  ])
  const after = await follower.ask('describe', null)
  return { ...probe, elections: after.term - before.term }
}
