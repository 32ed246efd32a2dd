/** Calls `work` for each index in [0, count), with at most `atATime` calls in flight. */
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
