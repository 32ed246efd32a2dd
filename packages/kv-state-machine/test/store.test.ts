import { describe, expect, test, vi } from 'vitest'
import { forEachChange } from '../src/engine/log/change-log.ts'
import { readKey, readSub } from '../src/engine/log/record.ts'
import { Segment } from '../src/engine/log/segment.ts'
import { toBounds, toKey } from '../src/engine/key.ts'
import { keysIn, select } from '../src/engine/mvcc/reading.ts'
import { finish } from '../src/tasks/task.ts'
import { Store } from '../src/engine/mvcc/store.ts'
import { bytes } from './requests.ts'

const PACE = { atOnce: 10, perCommand: 1 }

/** Lists the changes in revisions (after, upTo], as a watcher would see them. */
function changes(store: Store, after: number, upTo: number): string[] {
  const found: string[] = []
  const from = store.endOfRevision(after)
  const to = store.endOfRevision(upTo)
  forEachChange(store.log, { from, to }, (segment, slot) => {
    if (segment.isDead(slot)) return
    const kind = segment.isTombstone(slot) ? 'delete' : 'put'
    found.push(
      `${segment.main(slot)}/${readSub(segment.record(slot))} ${kind} ${toKey(readKey(segment.record(slot)))}`,
    )
  })
  return found
}

function put(store: Store, ...keys: string[]): void {
  for (const key of keys) store.put({ key, value: bytes(key), lease: 0n })
  store.commit()
}

function selectNow(...[of, bounds, options]: Parameters<typeof select>): number[] {
  const selection = finish(select(of, bounds, options))
  return selection.segments.map((_, at) => selection.ref(at))
}

function del(store: Store, from: string, to: string): void {
  const bounds = toBounds({ key: bytes(from), rangeEnd: bytes(to) })
  for (const key of finish(keysIn(store.root, bounds))) store.delete(key)
  store.commit()
}

describe('the change log', () => {
  test('the change log returns the changes between two revisions in order, with sub-revisions', () => {
    const store = new Store(PACE)
    put(store, 'a', 'b')
    put(store, 'a')
    del(store, 'a', 'z')
    put(store, 'c')
    expect(changes(store, 2, 4)).toEqual(['3/0 put a', '4/0 delete a', '4/1 delete b'])
    expect(changes(store, 1, 99)).toEqual([
      '2/0 put a',
      '2/1 put b',
      '3/0 put a',
      '4/0 delete a',
      '4/1 delete b',
      '5/0 put c',
    ])
    expect(changes(store, 5, 99)).toEqual([])
  })

  test('compaction keeps a tombstone whose revision equals the compacted revision', () => {
    const store = new Store(PACE)
    put(store, 'a')
    del(store, 'a', '')
    put(store, 'b')
    put(store, 'b')
    finish(store.compact(3))
    expect(changes(store, 0, 99)).toEqual(['3/0 delete a', '4/0 put b', '5/0 put b'])
    finish(store.compact(4))
    expect(changes(store, 0, 99)).toEqual(['4/0 put b', '5/0 put b'])
  })

  test('compaction removes an old tombstone even if the key was recreated', () => {
    const store = new Store(PACE)
    put(store, 'a')
    del(store, 'a', '')
    put(store, 'b')
    put(store, 'a')
    finish(store.compact(4))
    expect(changes(store, 0, 99)).toEqual(['4/0 put b', '5/0 put a'])
    finish(store.compact(5))
    expect(changes(store, 0, 99)).toEqual(['4/0 put b', '5/0 put a'])
  })

  test("compaction keeps each key's latest version as of the compacted revision", () => {
    const store = new Store(PACE)
    put(store, 'old')
    for (let at = 0; at < 5; at++) put(store, 'b')
    finish(store.compact(6))
    expect(changes(store, 0, 99)).toEqual(['2/0 put old', '6/0 put b', '7/0 put b'])
  })

  test('looking up a key version takes O(log n) steps for n versions', () => {
    const store = new Store(PACE)
    for (let at = 0; at < 10_000; at++) put(store, 'hot')
    const steps = vi.spyOn(Segment.prototype, 'jump')
    const bounds = toBounds({ key: bytes('hot'), rangeEnd: new Uint8Array(0) })
    for (let revision = 2; revision <= 10_001; revision += 111) {
      steps.mockClear()
      expect(selectNow(store, bounds, { revision, limit: 1 })).toEqual([(revision - 1) * 2])
      expect(steps).toHaveBeenCalled()
      expect(steps.mock.calls.length).toBeLessThan(4 * Math.log2(10_000))
    }
    steps.mockRestore()
  })
})
