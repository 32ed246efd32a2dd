import { expect, test } from 'vitest'
import { availableBytes, checkSpaceForCompaction } from '../src/storage/disk-space.ts'

const MIB = 1 << 20
const [EXT4, FUSE, NFS, ZFS, WINDOWS] = [0xef_53, 0x65_73_55_46, 0x69_69, 0x2f_c1_2f_c1, 0]

test.each([
  ['virtiofs', { type: FUSE, bsize: MIB, frsize: 4_096 }, 4_096],
  ['FUSE with large blocks', { type: FUSE, bsize: MIB, frsize: MIB }, MIB],
  ['virtiofs without frsize', { type: FUSE, bsize: MIB }, 4_096],
  ['ext4 without frsize', { type: EXT4, bsize: 65_536 }, 65_536],
  ['NFS without frsize', { type: NFS, bsize: MIB }, MIB],
  ['ZFS without frsize', { type: ZFS, bsize: 131_072 }, 131_072],
  ['Windows without frsize', { type: WINDOWS, bsize: 131_072 }, 131_072],
])('counts the free blocks of %s in their real size', (_, sizes, blockBytes) => {
  expect(availableBytes({ ...sizes, blocks: 100, bavail: 10 })).toBe(10 * blockBytes)
})

test('declines a compaction that would fit only in blocks of the transfer size', () => {
  const volume = { type: FUSE, bsize: MIB, frsize: 4_096, blocks: 20_480, bavail: 4_096 }
  expect(() => checkSpaceForCompaction('data', volume, 25 * MIB)).toThrow(`${16 * MIB} are free`)
})
