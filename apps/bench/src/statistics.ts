/** One value per round, by the name of the measured system. */
export type Samples = Readonly<Record<string, readonly number[]>>

export type Summary = Readonly<Record<'median' | 'min' | 'max', number>>

export function summarize(values: readonly number[]): Summary {
  return { median: median(values), min: percentile(values, 0), max: percentile(values, 1) }
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b)
  const middle = (sorted.length - 1) / 2
  return (
    ((sorted[Math.floor(middle)] ?? Number.NaN) + (sorted[Math.ceil(middle)] ?? Number.NaN)) / 2
  )
}

/** Returns a percentile of `values`. `part` is a fraction, such as 0.99 for p99. */
export function percentile(values: readonly number[], part: number): number {
  const sorted = values.toSorted((a, b) => a - b)
  return sorted[Math.floor((sorted.length - 1) * part)] ?? Number.NaN
}

/**
 * Returns the ratio in each round. Dividing two independent medians would be misleading, because
 * machine speed varies between rounds.
 */
export function divideRounds(values: readonly number[], baseline: readonly number[]): number[] {
  return values.map((value, round) => value / (baseline[round] ?? Number.NaN))
}

/** Adds the ratios of the other systems to `baseline`, if the baseline was measured. */
export function relativeTo(
  baseline: string,
  samples: Samples,
): Record<'samples' | 'ratios', Samples> {
  const { [baseline]: divisors, ...others } = samples
  const ratios: Record<string, number[]> = {}
  if (divisors !== undefined)
    for (const [name, values] of Object.entries(others))
      ratios[`${name} / ${baseline}`] = divideRounds(values, divisors)
  return { samples, ratios }
}
