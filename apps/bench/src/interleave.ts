import type { Samples } from './statistics.ts'

/** Returns the number of measured rounds, which `CORACLE_BENCH_ROUNDS` overrides. */
export function roundCount(fallback: number): number {
  const count = Number(process.env['CORACLE_BENCH_ROUNDS'] ?? fallback)
  if (Number.isInteger(count) && count > 0) return count
  throw new RangeError('CORACLE_BENCH_ROUNDS must be a positive integer')
}

/**
 * Measures every system once per round, so that background load affects them equally. The order
 * alternates to cancel out carry-over effects from dirty pages and CPU frequency scaling.
 */
export async function interleave<System, Result>(
  systems: Readonly<Record<string, System>>,
  rounds: number,
  measure: (system: System, round: number) => Promise<Result>,
): Promise<Record<string, Result[]>> {
  const runs = Object.entries(systems).map(([name, system]) => ({
    name,
    system,
    results: [] as Result[],
  }))
  for (let round = 0; round < rounds; round++)
    for (const { system, results } of round % 2 === 0 ? runs : runs.toReversed())
      results.push(await measure(system, round))
  return Object.fromEntries(runs.map(({ name, results }) => [name, results]))
}

/** Extracts one metric from the results of {@link interleave}. */
export function samplesOf<Result>(
  results: Readonly<Record<string, readonly Result[]>>,
  metric: (result: Result) => number,
): Samples {
  return Object.fromEntries(
    Object.entries(results).map(([name, rounds]) => [name, rounds.map(metric)]),
  )
}
