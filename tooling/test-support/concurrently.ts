/** Calls `work` with each number below `count`, and has at most `atATime` calls under way. */
export async function concurrently(
  count: number,
  atATime: number,
  work: (i: number) => Promise<unknown>,
): Promise<void> {
  let next = 0
  const worker = async (): Promise<void> => {
    while (next < count) await work(next++)
  }
  await Promise.all(Array.from({ length: atATime }, worker))
}
