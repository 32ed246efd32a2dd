import { describe, expect, test, vi } from 'vitest'
import { forEachChange } from '../src/engine/log/change-log.ts'
import { readKey, readSub } from '../src/engine/log/record.ts'
import { Segment } from '../src/engine/log/segment.ts'
import { toBounds, toKey } from '../src/engine/key.ts'
import { keysIn, select } from '../src/engine/mvcc/reading.ts'
import { finish } from '../src/tasks/task.ts'
import { MvccStore } from '../src/engine/mvcc/mvcc-store.ts'
import { bytes } from './requests.ts'

const PACE = { atOnce: 10, perCommand: 1 }

/** Lists the changes in revisions (after, upTo], as a watcher would see them. */
function changes(mvcc: MvccStore, after: number, upTo: number): string[] {
  const found: string[] = []
  const from = mvcc.endOfRevision(after)
  const to = mvcc.endOfRevision(upTo)
  forEachChange(mvcc.log, { from, to }, (segment, slot) => {
    if (segment.isDead(slot)) return
    const kind = segment.isTombstone(slot) ? 'delete' : 'put'
    found.push(
      `${segment.main(slot)}/${readSub(segment.record(slot))} ${kind} ${toKey(readKey(segment.record(slot)))}`,
    )
  })
  return found
}

function put(mvcc: MvccStore, ...keys: string[]): void {
  for (const key of keys) mvcc.put({ key, value: bytes(key), lease: 0n })
  mvcc.commit()
}

function selectNow(...[of, bounds, options]: Parameters<typeof select>): number[] {
  const selection = finish(select(of, bounds, options))
  return selection.segments.map((_, at) => selection.ref(at))
}

function del(mvcc: MvccStore, from: string, to: string): void {
  const bounds = toBounds({ key: bytes(from), rangeEnd: bytes(to) })
  for (const key of finish(keysIn(mvcc, bounds))) mvcc.delete(key)
  mvcc.commit()
}

describe('the change log', () => {
  test('the change log returns the changes between two revisions in order, with sub-revisions', () => {
    const mvcc = new MvccStore(PACE)
    put(mvcc, 'a', 'b')
    put(mvcc, 'a')
    del(mvcc, 'a', 'z')
    put(mvcc, 'c')
    expect(changes(mvcc, 2, 4)).toEqual(['3/0 put a', '4/0 delete a', '4/1 delete b'])
    expect(changes(mvcc, 1, 99)).toEqual([
      '2/0 put a',
      '2/1 put b',
      '3/0 put a',
      '4/0 delete a',
      '4/1 delete b',
      '5/0 put c',
    ])
    expect(changes(mvcc, 5, 99)).toEqual([])
  })

  test('compaction keeps a tombstone whose revision equals the compacted revision', () => {
    const mvcc = new MvccStore(PACE)
    put(mvcc, 'a')
    del(mvcc, 'a', '')
    put(mvcc, 'b')
    put(mvcc, 'b')
    finish(mvcc.compact(3))
    expect(changes(mvcc, 0, 99)).toEqual(['3/0 delete a', '4/0 put b', '5/0 put b'])
    finish(mvcc.compact(4))
    expect(changes(mvcc, 0, 99)).toEqual(['4/0 put b', '5/0 put b'])
  })

  test('compaction removes an old tombstone even if the key was recreated', () => {
    const mvcc = new MvccStore(PACE)
    put(mvcc, 'a')
    del(mvcc, 'a', '')
    put(mvcc, 'b')
    put(mvcc, 'a')
    finish(mvcc.compact(4))
    expect(changes(mvcc, 0, 99)).toEqual(['4/0 put b', '5/0 put a'])
    finish(mvcc.compact(5))
    expect(changes(mvcc, 0, 99)).toEqual(['4/0 put b', '5/0 put a'])
  })

  test("compaction keeps each key's latest version as of the compacted revision", () => {
    const mvcc = new MvccStore(PACE)
    put(mvcc, 'old')
    for (let at = 0; at < 5; at++) put(mvcc, 'b')
    finish(mvcc.compact(6))
    expect(changes(mvcc, 0, 99)).toEqual(['2/0 put old', '6/0 put b', '7/0 put b'])
  })

  test('looking up a key version takes O(log n) steps for n versions', () => {
    const mvcc = new MvccStore(PACE)
    for (let at = 0; at < 10_000; at++) put(mvcc, 'hot')
    const steps = vi.spyOn(Segment.prototype, 'jump')
    const bounds = toBounds({ key: bytes('hot'), rangeEnd: new Uint8Array(0) })
    for (let revision = 2; revision <= 10_001; revision += 111) {
      steps.mockClear()
      expect(selectNow(mvcc, bounds, { revision, limit: 1 })).toEqual([(revision - 1) * 2])
      expect(steps).toHaveBeenCalled()
      expect(steps.mock.calls.length).toBeLessThan(4 * Math.log2(10_000))
    }
    steps.mockRestore()
  })
})
