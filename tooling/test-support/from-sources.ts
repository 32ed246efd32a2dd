/** Node flags for running a program directly from workspace sources. */
export const FROM_SOURCES: readonly string[] = [
  '--conditions=@coracle/source',
  '--import',
  '@coracle/tooling-vitest/typescript-loader',
]
