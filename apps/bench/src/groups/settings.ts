/** The durations of the group benchmarks, and the environment variables that select their parts. */

export const SYSTEM_NAMES = {
  coracle: 'Coracle',
  unloading: 'Coracle with unloading',
  separate: 'separate adapters',
  dragonboat: 'dragonboat',
  quiesce: 'dragonboat with Quiesce',
} as const

export type SystemId = keyof typeof SYSTEM_NAMES

export const SECONDS: Readonly<
  Record<'cold' | 'warm' | 'load' | 'rest' | 'idle' | 'stall' | 'limit', number>
> = {
  /** The load before a cold and before a warm throughput measurement. */
  cold: 4,
  warm: integersIn('CORACLE_BENCH_WARM_SECONDS')?.[0] ?? 20,
  /** The length of a throughput measurement. */
  load: 4,
  /** Long enough for Coracle's groups to pause. */
  rest: 3,
  /** The length of the idle workload's CPU measurement. */
  idle: 10,
  /** A wait for the groups ends after this long without progress, or at the limit. */
  stall: 20,
  limit: integersIn('CORACLE_BENCH_LIMIT_SECONDS')?.[0] ?? 300,
}

export function chosenSizes(fallback: readonly number[]): readonly number[] {
  return integersIn('CORACLE_BENCH_GROUPS') ?? fallback
}

/** Returns the systems of a workload that `CORACLE_BENCH_SYSTEMS` selects. */
export function chosenSystems(supported: readonly SystemId[]): readonly SystemId[] {
  const known = Object.keys(SYSTEM_NAMES)
  const chosen = process.env['CORACLE_BENCH_SYSTEMS']?.split(',') ?? known
  if (chosen.every((id) => known.includes(id))) return supported.filter((id) => chosen.includes(id))
  throw new RangeError(`CORACLE_BENCH_SYSTEMS must list some of ${known.join(', ')}`)
}

function integersIn(variable: string): readonly number[] | undefined {
  const values = process.env[variable]?.split(',').map(Number)
  if (values?.some((value) => !Number.isInteger(value) || value < 1))
    throw new RangeError(`${variable} must contain only positive integers`)
  return values
}
