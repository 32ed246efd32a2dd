import { expect, test, vi } from 'vitest'
import { entryKeys, type KeyRange, numberIn } from '../src/keys.ts'
import { SpaceReclaimer } from '../src/space-reclaimer.ts'
import { idle } from './memory-disk.ts'

const BUFFER = 100

/** Each index occupies one byte. */
function create() {
  const compacted: [from: number, to: number][] = []
  const tables = {
    measure: async ({ gte, lt }: KeyRange) => numberIn(lt) - numberIn(gte),
    checkSpace: vi.fn(async () => {}),
    isBacklogged: vi.fn(async () => false),
    compact: vi.fn(
      async ({ gte, lt }: KeyRange): Promise<void> =>
        void compacted.push([numberIn(gte), numberIn(lt)]),
    ),
    fail: vi.fn(),
  }
  let resume = (): void => {}
  const pause = () =>
    tables.compact.mockReturnValueOnce(new Promise((resolve) => (resume = resolve)))
  return {
    reclaimer: new SpaceReclaimer(tables, BUFFER),
    tables,
    compacted,
    pause,
    resume: () => resume(),
  }
}

test('a growing range is compacted only when it is large', async () => {
  const { reclaimer, compacted } = create()
  for (const end of [80, 90, 100, 500]) await reclaimer.add(entryKeys(0, end))
  expect(compacted).toEqual([[0, 500]])
})

test('small ranges are compacted together, but not across much live data', async () => {
  const { reclaimer, compacted } = create()
  for (const start of [0, 100, 9_000, 9_100]) await reclaimer.add(entryKeys(start, start + 60))
  expect(compacted).toEqual([
    [0, 160],
    [9_000, 9_160],
  ])
})

test('neighbouring ranges are not compacted together if the step would be too large', async () => {
  const { reclaimer, compacted } = create()
  await reclaimer.add(entryKeys(0, 150))
  await reclaimer.add(entryKeys(150, 1_700))
  expect(compacted).toEqual([
    [0, 150],
    [150, 1_700],
  ])
})

test('the steps of a large range cover all of it', async () => {
  const { reclaimer, tables, compacted } = create()
  tables.checkSpace.mockImplementation(idle)
  await reclaimer.add(entryKeys(0, 2_000))
  expect(compacted).toEqual([
    [0, 1_000],
    [1_000, 2_000],
  ])
})

test('a stop ends the compaction of a large range after one step', async () => {
  const { reclaimer, tables, pause, resume } = create()
  pause()
  const adding = reclaimer.add(entryKeys(0, 100 * BUFFER))
  await idle()
  reclaimer.stop()
  resume()
  await adding
  expect(tables.compact).toHaveBeenCalledOnce()
  expect(await tables.measure(tables.compact.mock.calls[0]![0])).toBeLessThan(20 * BUFFER)
})

test('writes are delayed only while they outpace a compaction', async () => {
  const { reclaimer, pause, resume } = create()
  pause()
  const adding = reclaimer.add(entryKeys(0, 500))
  await idle()
  const isDelayedAfter = (bytes: number) => (
    reclaimer.noteWrite(bytes),
    reclaimer.backpressure() !== null
  )
  const during = [BUFFER / 4, 10 * BUFFER].map(isDelayedAfter)
  resume()
  await adding
  expect([...during, isDelayedAfter(10 * BUFFER)]).toEqual([false, true, false])
})

test('the directories of a process are compacted one at a time', async () => {
  const [first, second] = [create(), create()]
  first.pause()
  const adding = [first, second].map(({ reclaimer }) => reclaimer.add(entryKeys(0, 500)))
  await idle()
  const during = second.compacted.length
  first.resume()
  await Promise.all(adding)
  expect([during, second.compacted.length]).toEqual([0, 1])
})

test('a compaction that does not fit is reported once, and retried after further writes', async () => {
  const { reclaimer, tables, compacted } = create()
  using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
  const full = Object.assign(new Error('no space'), { code: 'ENOSPC' })
  tables.checkSpace.mockRejectedValueOnce(full).mockRejectedValueOnce(full)
  await reclaimer.add(entryKeys(0, 500))
  for (let write = 0; write < 3; write++) {
    reclaimer.noteWrite(BUFFER)
    await idle()
  }
  expect([compacted, warn.mock.calls, tables.fail.mock.calls]).toEqual([
    [[0, 500]],
    [[full.message, 'CoracleWarning', 'DISK_FULL']],
    [],
  ])
})

test('any other error fails the database', async () => {
  const { reclaimer, tables } = create()
  tables.compact.mockRejectedValue(new Error('input/output error'))
  await reclaimer.add(entryKeys(0, 500))
  expect(tables.fail).toHaveBeenCalledExactlyOnceWith(new Error('input/output error'))
})

test('a compaction waits until the engine has cleared its backlog', async () => {
  const { reclaimer, tables, compacted } = create()
  tables.isBacklogged.mockResolvedValue(true)
  const adding = reclaimer.add(entryKeys(0, 500))
  await idle()
  const during = compacted.length
  tables.isBacklogged.mockResolvedValue(false)
  await adding
  expect([during, compacted.length]).toEqual([0, 1])
})
