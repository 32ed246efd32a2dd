/** The flags with which Node runs a program from the workspace's sources, without a build. */
export const FROM_SOURCES: readonly string[] = [
  '--conditions=@coracle/source',
  '--import',
  '@coracle/tooling-vitest/typescript-loader',
]
