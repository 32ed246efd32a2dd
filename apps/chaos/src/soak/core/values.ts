const repeat = (count: number, bytes: number): number[] =>
  Array.from({ length: count }, () => bytes)

/** The values that one cycle writes concurrently, about 1 MiB in all. */
export const VALUE_SIZES: readonly number[] = [
  ...repeat(64, 100),
  ...repeat(32, 4 << 10),
  ...repeat(14, 64 << 10),
]
