import { interleave, samplesOf } from '../interleave.ts'
import { type Comparison, figure } from '../report.ts'
import { median, relativeTo } from '../statistics.ts'

/** One round's results for Coracle and, if installed, etcd. */
export type Round<Result> = readonly [Result, Result?]

/** Measures one or two servers in interleaved rounds. */
export async function inTurn<Server, Result>(
  servers: Round<Server>,
  rounds: number,
  measure: (server: Server) => Promise<Result>,
): Promise<readonly Round<Result>[]> {
  const [first, second] = servers
  const named: Record<string, Server> =
    second === undefined ? { ours: first } : { ours: first, theirs: second }
  const { ours = [], theirs } = await interleave(named, rounds, (server) => measure(server))
  return ours.map((own, round) => (theirs ? [own, theirs[round] as Result] : [own]))
}

/** Extracts a metric from each round, with the ratio of Coracle to etcd if etcd was measured. */
export function compare<Result>(
  rounds: readonly Round<Result>[],
  valueOf: (result: Result) => number,
): Comparison {
  const etcd = rounds.flatMap(([, theirs]) => (theirs === undefined ? [] : [theirs]))
  const results = { Coracle: rounds.map(([own]) => own), ...(etcd.length > 0 && { etcd }) }
  return relativeTo('etcd', samplesOf(results, valueOf))
}

/** Formats the medians of a secondary metric for a note, such as `46 and 109`. */
export function formatMedians({ samples }: Comparison): string {
  return Object.values(samples)
    .map((values) => figure(median(values)))
    .join(' and ')
}
