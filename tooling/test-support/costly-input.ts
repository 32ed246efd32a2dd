/** For tests that bound the work which a malformed request causes. */

const fill = (piece: string, length: number): string => piece.repeat(length / piece.length)

/** Texts of about `length` that are costly to parse or to use, and malformed for nearly every field. */
export const COSTLY_JSON: Readonly<Record<string, (length: number) => string>> = {
  'an object with a length': () => '{"length":30000000}',
  'nested arrays': (length) => fill('[', length / 2) + fill(']', length / 2),
  'nested objects': (length) => `${fill('{"a":', length * 0.8)}1${fill('}', length * 0.16)}`,
  'many objects': (length) => `[${fill('{},', length)}{}]`,
  'many members': (length) =>
    `{${Array.from({ length: length / 10 }, (_, i) => `"${i.toString(36)}_":0`).join()}}`,
  'many long numbers': (length) => `[${fill('1234567890123456 ', length)}]`,
  'one long number': (length) => fill('9', length),
  'a string that never ends': (length) => `[1234567890123456,"${fill('\\"', length)}`,
}

/**
 * The CPU time of this process while `run` lasts, in milliseconds. Above `enoughMs` it tries again, and takes
 * the least: the collector may have dealt with the garbage of others.
 */
export async function measureCpuMs(run: () => Promise<unknown>, enoughMs = 0): Promise<number> {
  let leastMs = Infinity
  for (let tries = 0; tries < 3 && leastMs > enoughMs; tries++) {
    const before = process.cpuUsage()
    await run()
    const { user, system } = process.cpuUsage(before)
    leastMs = Math.min(leastMs, (user + system) / 1_000)
  }
  return leastMs
}
