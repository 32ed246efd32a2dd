import { expect, test } from 'vitest'
import { EntryIndex } from '../src/entry-index.ts'
import { entryOf } from './support.ts'

const extentOf = (index: number) => ({ segment: index, at: 2 * index, length: 3 * index })

test.each([Infinity, 900, 100])(
  'finds every record of a long log that retains %d entries, and releases older segments',
  (retained) => {
    const entryIndex = new EntryIndex()
    const last = 2_100
    let first = 1
    for (let index = 1; index <= last; index++) {
      entryIndex.add([entryOf(index, 1)], extentOf(index), { lastIndex: index - 1 })
      first = Math.max(1, index - retained + 1)
      entryIndex.forgetBefore(first)
    }
    const indexes = Array.from({ length: last - first + 1 }, (_, at) => first + at)
    expect(entryIndex.between(first, last + 1, Infinity)).toEqual(
      indexes.map((index) => ({ from: index, to: index + 1, ...extentOf(index) })),
    )
    expect(entryIndex.firstSegment).toBe(first)
  },
)
