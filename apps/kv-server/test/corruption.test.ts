/** Tests which members a corruption check reports. */
import { describe, expect, test } from 'vitest'
import { differing } from '../src/member/peers/corruption.ts'

describe('members with different data', () => {
  const holding = (...hashes: number[]) => hashes.map((hash, i) => ({ id: 'abcde'[i] ?? '', hash }))

  test.each([
    ['nobody, if all hold the same', holding(1, 1, 1), 3, []],
    ['the one that differs from a majority', holding(1, 1, 2), 3, ['c']],
    ['the one that asks, if it differs from a majority', holding(2, 1, 1), 3, ['a']],
    ['those that differ from the one that asks, if none have a majority', holding(1, 2), 3, ['b']],
    ['nobody, if nobody could be asked', holding(1), 3, []],
  ])('%s', (_who, holdings, members, named) => {
    expect(differing(holdings, members)).toEqual(named)
  })
})
