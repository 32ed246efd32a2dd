import { check, checkEqual, checkRejects } from './check.ts'
import type { Bench, BenchTest } from './storage-bench.ts'
import { batchOf, entriesOf } from './storage-model.ts'

/** Tests for a storage that locks its disk. */
export function lockTests(
  test: BenchTest,
  { hasOtherProcess }: { readonly hasOtherProcess: boolean },
): void {
  test('opening a disk that is already in use fails', async (bench) => {
    await bench.session(async (storage) => {
      await storage.append(batchOf({ entries: entriesOf(1, 3, 1) }))
      await checkLocked(bench)
      const appending = storage.append(batchOf({ entries: entriesOf(3, 5, 1) }))
      await Promise.all([appending, checkLocked(bench)])
    })
    await bench.session(async (_, stored) => checkEqual(stored.lastIndex, 4, 'the last index'))
  })

  if (!hasOtherProcess) return
  test('a disk stays locked for other processes after a second open was rejected', async (bench) => {
    await bench.session(async (storage) => {
      await checkLocked(bench)
      check(!(await bench.openInOtherProcess()), 'another process opened a disk that is in use')
      await storage.append(batchOf({ entries: entriesOf(1, 3, 1) }))
    })
    check(await bench.openInOtherProcess(), 'another process could not open an unused disk')
    await bench.session(async (_, stored) => checkEqual(stored.lastIndex, 2, 'the last index'))
  })
}

function checkLocked(bench: Bench): Promise<void> {
  const second = bench.session(async () => {})
  return checkRejects(second, Error, 'a second storage on the same disk')
}
