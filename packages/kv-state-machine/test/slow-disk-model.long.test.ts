import * as fc from 'fast-check'
import { expect, test, vi } from 'vitest'
import { Tree } from '../src/engine/index/tree.ts'
import { type DiskFault, type KvCommand, kvStateMachine } from '../src/index.ts'
import type { KvMachine } from '../src/machine/state-machine.ts'
import { Model } from './model.ts'
import {
  applyTo,
  fetched,
  loop,
  metaAt,
  open,
  rounds,
  signal,
  SlowFiles,
  until,
} from './on-disk.ts'
import { command, range as anyRange } from './random-commands.ts'
import { apply, range, txn } from './requests.ts'
import { opened, watch, type WatchRecord, watchRequest } from './watchers.ts'

vi.mock('../src/tasks/batch-size.ts', () => ({ BATCH_SIZE: 5 }))
vi.mock('../src/engine/sizes.ts', async (original) => ({
  ...(await original<object>()),
  PAGE_BYTES: 40,
}))

const step = fc.oneof(
  { weight: 40, arbitrary: fc.record({ command }) },
  {
    weight: 8,
    arbitrary: fc.record({ ranges: fc.array(anyRange, { minLength: 1, maxLength: 2 }) }),
  },
  {
    weight: 6,
    arbitrary: fc.record({
      back: fc.nat(20),
      end: fc.constantFrom('', 'b', '\0'),
      prevKv: fc.boolean(),
    }),
  },
  {
    weight: 1,
    arbitrary: fc.record({ jump: fc.constantFrom(1e9, 2 ** 31 - 5, 2 ** 32, 2 ** 45) }),
  },
  {
    weight: 8,
    arbitrary: fc.record({ act: fc.constantFrom('persist', 'clean', 'pause', 'wait') }),
  },
)
const setting = fc.record({
  revision: fc.constantFrom(1, 2 ** 31 - 9, 2 ** 32 - 9, 2 ** 52),
  sequence: fc.constantFrom(1, 2 ** 30 - 9, 2 ** 31 - 9, 2 ** 32 - 9, 2 ** 47 - 9, 2 ** 52 - 9_999),
  deferValues: fc.boolean(),
  delay: fc.constantFrom(1, 40),
  segmentBytes: fc.constantFrom(100, 300),
})

/** Adds `base` to every positive revision in a request. */
function shifted<Request>(request: Request, base: number): Request {
  if (Array.isArray(request)) return request.map((each: unknown) => shifted(each, base)) as Request
  if (typeof request !== 'object' || request === null || request instanceof Uint8Array)
    return request
  const isTarget = 'type' in request && (request.type === 'mod' || request.type === 'create')
  const fields = Object.entries(request).map(([name, value]) => {
    const isRevision =
      (isTarget || /revision$/i.test(name)) && typeof value === 'number' && value > 0
    return [name, isRevision ? value + base : shifted(value, base)]
  })
  return Object.fromEntries(fields) as Request
}

test('a store on a slow disk behaves like the reference model', async () => {
  const property = fc.asyncProperty(
    fc.array(step, { maxLength: 120, size: 'max' }),
    setting,
    async (steps, { revision, sequence, delay, ...sizes }) => {
      const files = new SlowFiles()
      files.delay = () => rounds(delay)
      const faults: DiskFault[] = []
      const options = {
        ...sizes,
        eventLoop: loop,
        fileBytes: 100,
        replayPerTurn: 4,
        onFault: faults.push.bind(faults),
      }
      const machine = await open(files, options)
      const sweep = { next: sequence, end: sequence, revision: -1 }
      ;(machine as unknown as KvMachine)['parts'].state.mvcc.loadKeys(
        { numbering: 0, end: sequence, sweep, keyBytes: 0 },
        new Tree(),
        [],
      )
      const cooperative = machine.cooperative(loop)
      const model = new Model()
      const inMemory = kvStateMachine()
      const reference = opened(inMemory)
      const stream = machine.watchStream(loop)
      const watchers: [WatchRecord, WatchRecord][] = []
      const reads: [Promise<unknown>, unknown][] = []
      const run = async (next: KvCommand): Promise<void> => {
        // Let lagging watchers catch up first, or the compaction would cancel them. Do not wait for
        // events delayed by a disk read, because the test checks that compaction does not lose
        // those events.
        if (next.type === 'compact' || next.type === 'new-cluster') {
          stream.resume()
          await until(() => machine.watchCounts().behind === 0)
        }
        apply(inMemory, next)
        reference.turns.takeAll()
        expect(await fetched(await applyTo(cooperative, next))).toEqual(model.apply(next))
      }
      const jump = (bumpRevision: number) => run({ type: 'new-cluster', request: { bumpRevision } })
      await jump(revision)
      for (const next of steps) {
        const base = model.compactRevision - 2
        if ('command' in next) await run(shifted(next.command, base))
        else if ('jump' in next) await jump(next.jump)
        else if ('ranges' in next) {
          const ranges = shifted(next.ranges, base)
          const ends: (() => void)[] = []
          const call = { cancelled: false, onceOver: ends.push.bind(ends) }
          const request = txn({
            success: ranges.map((each) => ({ type: 'range', request: each })),
          })
          const [reading, expected] =
            ranges.length === 1
              ? [cooperative.range(ranges[0]!, call), model.range(ranges[0]!)]
              : [cooperative.readTxn(request, call), model.apply({ type: 'txn', request })]
          const answer = Promise.resolve(reading).then(fetched)
          reads.push([answer.finally(() => ends.forEach((end) => end())), expected])
        } else if ('back' in next) {
          const startRevision = Math.max(model.revision + 1 - next.back, model.compactRevision)
          const request = watchRequest('a', next.end, { startRevision, prevKv: next.prevKv })
          watchers.push([watch(stream, request), watch(reference.stream, request)])
          reference.turns.takeAll()
        } else if (next.act === 'persist') await cooperative.persist(metaAt(1), { signal })
        else if (next.act === 'clean') await cooperative.defragment()
        else if (next.act === 'pause') stream.pause()
        else await rounds(50).then(() => stream.resume())
      }
      stream.resume()
      const { watcher } = watch(stream, watchRequest('none'))
      await until(() => watcher.bookmark !== null && machine.watchCounts().behind === 0)
      for (const [own, expected] of watchers)
        expect([own.events, own.compacted]).toEqual([expected.events, expected.compacted])
      for (const [answer, expected] of reads) expect(await answer).toEqual(expected)
      await cooperative.persist(metaAt(2), { signal })
      await machine[Symbol.asyncDispose]()
      const again = await open(files.inner)
      expect(again.hashKv(0)).toEqual(inMemory.hashKv(0))
      const keys = range('\0', '\0', { keysOnly: true })
      expect(again.range(keys)).toEqual(model.range(keys))
      expect(faults).toEqual([])
    },
  )
  await fc.assert(property, { numRuns: 80, seed: 22 })
})
