import type { Row } from '../report.ts'
import { median, middleRound } from '../statistics.ts'

/** One round's results for Coracle and, if installed, etcd. */
export type Round<Result> = readonly [Result, Result?]

/**
 * Interleaves measurements so that background load affects both servers equally. The order
 * alternates to cancel out carry-over effects from dirty pages and CPU frequency scaling.
 */
export async function inTurn<Server, Result>(
  servers: Round<Server>,
  rounds: number,
  measure: (server: Server) => Promise<Result>,
): Promise<readonly Round<Result>[]> {
  const [ours, etcd] = servers
  const results: Round<Result>[] = []
  for (let round = 0; round < rounds; round += 1) {
    if (etcd === undefined) results.push([await measure(ours)])
    else if (round % 2 === 0) results.push([await measure(ours), await measure(etcd)])
    else {
      const theirs = await measure(etcd)
      results.push([await measure(ours), theirs])
    }
  }
  return results
}

/**
 * Returns the round with the median ratio of Coracle's result to etcd's. If etcd was not measured,
 * returns Coracle's median round.
 */
export function compare<Result>(
  rounds: readonly Round<Result>[],
  valueOf: (result: Result) => number,
): Pick<Row, 'etcd' | 'ratio' | 'value'> {
  const ours = rounds.map(([own]) => valueOf(own))
  const etcd = rounds.flatMap(([, theirs]) => (theirs === undefined ? [] : [valueOf(theirs)]))
  if (etcd.length === 0) return { value: median(ours) }
  const { value, theirs, ratio } = middleRound(etcd, (each, at) => [ours[at] ?? Number.NaN, each])
  return { value, etcd: theirs, ratio }
}
