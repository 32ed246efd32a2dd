import type { Row } from '../report.ts'
import { median, middleRound } from '../statistics.ts'

/** The results of one round: of our server, and of etcd if it is installed. */
export type Round<Result> = readonly [Result, Result?]

/**
 * Measures the servers in turn, so that other load on the machine affects all of them. The order alternates,
 * because each affects the one after it: dirty pages, and the frequency of the processor.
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

/** Both servers in the middle round, or the median of ours if it was measured alone. */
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
