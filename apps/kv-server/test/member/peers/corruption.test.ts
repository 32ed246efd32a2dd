/** Tests which members a corruption check reports. */
import { describe, expect, test } from 'vitest'
import { differing } from '../../../src/member/peers/corruption.ts'

describe('divergent members', () => {
  const holding = (...hashes: number[]) => hashes.map((hash, i) => ({ id: 'abcde'[i] ?? '', hash }))

  test.each([
    ['reports no member if all hashes match', holding(1, 1, 1), 3, []],
    ['reports a member that differs from the majority', holding(1, 1, 2), 3, ['c']],
    ['reports the local member if it differs from the majority', holding(2, 1, 1), 3, ['a']],
    [
      'reports peers that differ from the local member if there is no majority',
      holding(1, 2),
      3,
      ['b'],
    ],
    ['reports no member if all peers are unreachable', holding(1), 3, []],
  ])('%s', (_who, memberHashes, members, named) => {
    expect(differing(memberHashes, members)).toEqual(named)
  })
})
