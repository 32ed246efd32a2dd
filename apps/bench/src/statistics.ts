export function median(values: readonly number[]): number {
  return percentile(values, 0.5)
}

/**
 * Returns the round with the median ratio. Dividing two independent medians would be misleading,
 * because machine speed varies between rounds.
 */
export function middleRound<Round>(
  rounds: readonly Round[],
  toFigures: (round: Round, place: number) => readonly [ours: number, theirs: number],
): {
  readonly value: number
  readonly theirs: number
  readonly ratio: number
  readonly place: number
} {
  const all = rounds
    .map(toFigures)
    .map(([value, theirs], place) => ({ value, theirs, ratio: value / theirs, place }))
  const middle = all.toSorted((a, b) => a.ratio - b.ratio)[(all.length - 1) >> 1]
  if (middle === undefined) throw new RangeError('no round was measured')
  return middle
}

/** Returns a percentile of `values`. `part` is a fraction, such as 0.99 for p99. */
export function percentile(values: readonly number[], part: number): number {
  const sorted = values.toSorted((a, b) => a - b)
  return sorted[Math.floor((sorted.length - 1) * part)] ?? Number.NaN
}
