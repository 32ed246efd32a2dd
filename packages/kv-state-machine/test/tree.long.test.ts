import * as fc from 'fast-check'
import { describe, expect, test } from 'vitest'
import type { Newest } from '../src/engine/index/page.ts'
import { isLive } from '../src/engine/ref.ts'
import { walkPages, rank, type Root, scan, Tree } from '../src/engine/index/tree.ts'

const ALL = { from: '', to: null }

function entries(root: Root, bounds: Parameters<typeof scan>[1] = ALL): [string, Newest][] {
  const found: [string, Newest][] = []
  scan(root, bounds, (page, slot) => {
    found.push([page.key(slot), page.newest(slot)])
    return true
  })
  return found
}

/**
 * Random keys. They include shared prefixes, the bytes 0x00 and 0xff, the empty key and keys larger
 * than a page.
 */
const key = fc.oneof(
  fc
    .array(fc.constantFrom('a', 'b', '/', '\0', 'ÿ'), { maxLength: 6 })
    .map((each) => each.join('')),
  fc.nat(400).map((at) => `/registry/pods/${at}`),
  fc.nat(3).map((at) => `/registry/${'x'.repeat(6_000)}${at}`),
)

const newest: fc.Arbitrary<Newest> = fc.record({
  ref: fc
    .oneof(
      fc.nat(1_000),
      fc.nat(2 ** 31),
      fc.constantFrom(2 ** 48 - 3, 2 ** 48 - 2, 2 ** 48 - 1, 2 ** 53 - 3),
    )
    .map((ref) => ref + 2),
  createRevision: fc.oneof(fc.nat(300), fc.constant(Number.MAX_SAFE_INTEGER)),
  version: fc.oneof(fc.nat(300), fc.nat(2 ** 31)),
  lease: fc.constantFrom(0n, 1n, -1n, 2n ** 63n - 1n, -(2n ** 63n), 0x1234_5678_9abcn),
})

const step = fc.oneof(
  { weight: 20, arbitrary: fc.record({ type: fc.constant('set'), key, newest }) },
  { weight: 6, arbitrary: fc.record({ type: fc.constant('remove'), key }) },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('freeze') }) },
)

describe('B+tree index', () => {
  test('a bulk-loaded index can be updated in place', () => {
    const version = (ref: number): Newest => ({ ref, createRevision: 2, version: 1, lease: 0n })
    const keys = Array.from({ length: 600 }, (_, at) => `${at}/${'x'.repeat(1_500)}`)
    const [original, loaded] = [new Tree(), new Tree()]
    for (const [at, each] of keys.entries()) original.set(each, () => version(at + 2))
    for (const page of walkPages(original.root)) loaded.append((owner) => page.copyFor(owner))
    const seen = (tree: Tree): unknown[] =>
      keys.map((each) => [tree.get(each), rank(tree.root, each)])
    expect([loaded.entries, loaded.live, seen(loaded)]).toEqual([600, 300, seen(original)])
    const pages = new Set(walkPages(loaded.root))
    expect(pages.size).toBeGreaterThan(200)
    for (const each of keys) loaded.set(each, () => version(2))
    expect([...walkPages(loaded.root)].every((page) => pages.has(page))).toBe(true)
  })

  test('the index behaves like a sorted map under random writes', () => {
    fc.assert(
      fc.property(fc.array(step, { maxLength: 800, size: 'max' }), (steps) => {
        const tree = new Tree()
        const model = new Map<string, Newest>()
        const sorted = (): [string, Newest][] => [...model].sort(([a], [b]) => (a < b ? -1 : 1))
        const frozen: { root: Root; expected: [string, Newest][] }[] = []
        for (const next of steps) {
          if (next.type === 'freeze') frozen.push({ root: tree.freeze(), expected: sorted() })
          else if ('newest' in next) {
            tree.set(next.key, () => next.newest)
            model.set(next.key, next.newest)
          } else if ('key' in next) {
            tree.remove(next.key)
            model.delete(next.key)
          }
        }
        const all = sorted()
        expect(entries(tree.root)).toEqual(all)
        for (const { root, expected } of frozen) expect(entries(root)).toEqual(expected)
        const live = all.filter(([, { ref }]) => isLive(ref))
        expect([tree.entries, tree.live]).toEqual([all.length, live.length])
        for (const [from] of all.slice(0, 20)) {
          expect(tree.get(from)).toEqual(model.get(from))
          expect(rank(tree.root, from)).toBe(live.filter(([each]) => each < from).length)
          const to = `${from}b`
          expect(entries(tree.root, { from, to })).toEqual(
            all.filter(([each]) => each >= from && each < to),
          )
        }
      }),
      { numRuns: 30 },
    )
  })

  test('a purge finds every old tombstone after splits, merges and bulk loads', () => {
    const round = fc.tuple(
      fc.array(fc.tuple(fc.nat(2_000), fc.boolean()), { maxLength: 600, size: 'max' }),
      fc.nat(300),
      fc.boolean(),
    )
    fc.assert(
      fc.property(fc.array(round, { minLength: 4, maxLength: 8 }), (rounds) => {
        let tree = new Tree()
        let sequence = 1
        for (const [changes, back, reloads] of rounds) {
          for (const [at, isDeleted] of changes) {
            const ref = 2 * sequence++ + Number(isDeleted)
            tree.set(`${at}/${'x'.repeat(900)}`, () => ({
              ref,
              createRevision: 2,
              version: 1,
              lease: 0n,
            }))
          }
          const root = tree.freeze()
          if (reloads) {
            tree = new Tree()
            for (const page of walkPages(root)) tree.append((owner) => page.copyFor(owner))
          }
          const before = 2 * (sequence - back)
          const all = entries(root)
          while (tree.root.oldestTombstone < before) tree.purge(before, 16)
          expect(entries(tree.root)).toEqual(
            all.filter(([, { ref }]) => isLive(ref) || ref >= before),
          )
          expect(entries(root)).toEqual(all)
        }
      }),
      { numRuns: 10 },
    )
  })

  test('sequential inserts produce densely packed index pages', () => {
    const tree = new Tree()
    const version = { createRevision: 2, version: 1, lease: 0n }
    for (let at = 1; at <= 20_000; at++)
      tree.set(`/registry/pods/${String(at).padStart(9, '0')}`, () => ({
        ...version,
        ref: 2 * at + 2,
      }))
    const pages = new Set<unknown>()
    scan(tree.root, ALL, (page) => pages.add(page).size > 0)
    expect(20_000 / pages.size).toBeGreaterThan(200)
  })
})
